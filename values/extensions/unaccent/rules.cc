#include "values/extensions/unaccent/rules.h"

#include "absl/container/flat_hash_map.h"
#include "base/work_meter.h"
#include "values/types/text/letters.h"

namespace quorate::sql::unaccent {
namespace {

// The data is that of PostgreSQL 15's unaccent.rules (PostgreSQL License), which derives from the
// Unicode Character Database and CLDR's Latin-ASCII transform (Unicode License). ICU's copy is not
// used: it changes with ICU's version, and all nodes must compute the same index entries.

// The combining marks that are removed, from first to last.
constexpr std::pair<char32_t, char32_t> kMarks[] = {
    {0x300, 0x362}, {0x20dd, 0x20e0}, {0x20e2, 0x20e4}};

// Pairs of words: each character of the first is replaced by the second.
// clang-format off
constexpr std::string_view kRules =
    "¡︕﹗！ ! ‼ !! ⁉ !\? ʺ“”‟″〝〞＂ \" ﹟＃ # ﹩＄ $ ﹪％ % ﹠＆ & ʹʻʼʽˈ‘’‛′＇ ' ŉ 'n ︵﹙（ ( ⦅｟ (( "
    "⑴ (1) ⑽ (10) ⑾ (11) ⑿ (12) ⒀ (13) ⒁ (14) ⒂ (15) ⒃ (16) ⒄ (17) ⒅ (18) ⒆ (19) "
    "⑵ (2) ⒇ (20) ⑶ (3) ⑷ (4) ⑸ (5) ⑹ (6) ⑺ (7) ⑻ (8) ⑼ (9) 🄐 (A) 🄑 (B) ©🄒 (C) 🄓 (D) "
    "🄔 (E) 🄕 (F) 🄖 (G) 🄗 (H) 🄘 (I) 🄙 (J) 🄚 (K) 🄛 (L) 🄜 (M) 🄝 (N) 🄞 (O) ℗🄟 (P) 🄠 (Q) "
    "®🄡 (R) 🄢 (S) 🄣 (T) 🄤 (U) 🄥 (V) 🄦 (W) 🄧 (X) 🄨 (Y) 🄩 (Z) ⒜ (a) ⒝ (b) ⒞ (c) ⒟ (d) "
    "⒠ (e) ⒡ (f) ⒢ (g) ⒣ (h) ⒤ (i) ⒥ (j) ⒦ (k) ⒧ (l) ⒨ (m) ⒩ (n) ⒪ (o) ⒫ (p) ⒬ (q) "
    "⒭ (r) ⒮ (s) ⒯ (t) ⒰ (u) ⒱ (v) ⒲ (w) ⒳ (x) ⒴ (y) ⒵ (z) ︶﹚） ) ⦆｠ )) ×⁎﹡＊ * ˖﹢＋ + "
    "± +/- ‚、︐︑﹐﹑，､ , „ ,, \u00ad˗‐‑‒–—―−︱︲﹘﹣－ - ￫ -> ․。︒﹒．｡ . ‥︰ .. …︙ ... ÷⁄∕／ / "
    "〇０ 0 🄁 0, 🄀 0. ↉ 0/3 １ 1 🄂 1, ⒈ 1. ⅟ 1/ ⅒ 1/10 ½ 1/2 ⅓ 1/3 ¼ 1/4 ⅕ 1/5 ⅙ 1/6 "
    "⅐ 1/7 ⅛ 1/8 ⅑ 1/9 ⒑ 10. ⒒ 11. ⒓ 12. ⒔ 13. ⒕ 14. ⒖ 15. ⒗ 16. ⒘ 17. ⒙ 18. ⒚ 19. "
    "２ 2 🄃 2, ⒉ 2. ⅔ 2/3 ⅖ 2/5 ⒛ 20. ３ 3 🄄 3, ⒊ 3. ¾ 3/4 ⅗ 3/5 ⅜ 3/8 ４ 4 🄅 4, ⒋ 4. "
    "⅘ 4/5 ５ 5 🄆 5, ⒌ 5. ⅚ 5/6 ⅝ 5/8 ６ 6 🄇 6, ⒍ 6. ７ 7 🄈 7, ⒎ 7. ⅞ 7/8 ８ 8 🄉 8, ⒏ 8. "
    "９ 9 🄊 9, ⒐ 9. ː︓﹕： : ⩴ ::= ︔﹔； ; ˂‹〈︿﹤＜ < ￩ <- «≪《︽ << ﹦＝ = ⩵ == ⩶ === ˃›〉﹀﹥＞ > "
    "»≫》︾ >> ¿︖﹖？ \? ⁈ \?! ⁇ \?\? ﹫＠ @ ÀÁÂÃÄÅĀĂĄǍǞǠǺȀȂȦȺᴀḀẠẢẤẦẨẪẬẮẰẲẴẶＡ A ㏟ A/m Ꜳ AA "
    "Æᴁ AE Ꜵ AO ㍳Ꜷ AU ꜸꜺ AV Ꜽ AY ƁƂɃʙᴃḂḄḆℬＢ B ㏃ Bq ÇĆĈĊČƇȻᴄḈℂℭⅭꞒＣ C ㏆ C/kg ₠ CE "
    "㏇ Co. ₢ Cr ÐĎĐƉƊƋᴅᴆḊḌḎḐḒⅅⅮꝹＤ D ǄǱ DZ ǅǲ Dz ÈÉÊËĒĔĖĘĚƐȄȆȨɆᴇḔḖḘḚḜẸẺẼẾỀỂỄỆℰＥ E "
    "ƑḞℱꜰꝻＦ F ℻ FAX ₣ Fr. ĜĞĠĢƓǤǦǴɢʛḠꞠＧ G ㎇ GB ㎓ GHz ㎬ GPa ㏉ Gy ĤĦȞʜḢḤḦḨḪℋℍⱧꞪＨ H "
    "㏋ HP ㎐ Hz ÌÍÎÏĨĪĬĮİƖƗǏȈȊɪᵻḬḮỈỊℐℑⅠＩ I Ⅱ II Ⅲ III Ĳ IJ ㍺ IU Ⅳ IV Ⅸ IX ĴɈᴊＪ J "
    "ĶƘǨᴋḰḲḴⱩꝀꝂꝄꞢＫ K ㎅ KB ㏍ KK ㏎ KM ĹĻĽĿŁȽʟᴌḶḸḺḼℒⅬⱠⱢꝆꝈＬ L ₤ L. Ǉ LJ Ỻ LL ǈ Lj "
    "ᴍḾṀṂℳⅯⱮＭ M ㎆ MB ㎒ MHz ㎫ MPa ㎹ MV ㎿ MW ÑŃŅŇŊƝǸɴṄṆṈṊℕꞐꞤＮ N Ǌ NJ ǋ Nj № No "
    "ÒÓÔÕÖØŌŎŐƠǑǪǬȌȎȪȬȮȰᴏṌṎṐṒỌỎỐỒỔỖỘỚỜỞỠỢꝊꝌＯ O Œɶ OE Ƣ OI Ꝏ OO ƤᴘṔṖ℘ℙⱣꝐꝒꝔＰ P ㏙ PPM "
    "㏚ PR ㎩ Pa ₧ Pts ℚꝖꝘＱ Q ŔŖŘȐȒɌʀṘṚṜṞℛℜℝⱤꝶꞦＲ R ₹ Rs ℞ Rx ŚŜŞŠȘṠṢṤṦṨⱾꜱꞨＳ S ẞ SS "
    "㏜ Sv ŢŤŦƬƮȚȾᴛṪṬṮṰꞆＴ T ℡ TEL ÞꝤꝦ TH ㎔ THz ₺ TL "
    "ÙÚÛÜŨŪŬŮŰŲƯǓǕǗǙǛȔȖɄᴜᵾṲṴṶṸṺỤỦỨỪỬỮỰＵ U ƲᴠṼṾỼⅤꝞＶ V ㏞ V/m Ⅵ VI Ⅶ VII Ⅷ VIII Ꝡ VY "
    "ŴᴡẀẂẄẆẈⱲＷ W ㏝ Wb ẊẌⅩＸ X Ⅺ XI Ⅻ XII ÝŶŸƳȲɎʏẎỲỴỶỸỾＹ Y ŹŻŽƵȤᴢẐẒẔℤℨⱫⱿＺ Z ⁅〔〘〚︹﹇﹝［ [ "
    "∖﹨＼ \\ ⁆〕〙〛︺﹈﹞］ ] ˄ˆ＾ ^ ＿ _ ˋ｀ ` àáâãäåāăąǎǟǡǻȁȃȧᶏḁẚạảấầẩẫậắằẳẵặⱥａ a ㏂ a.m. "
    "℀ a/c ℁ a/s ꜳ aa æ ae ꜵ ao ꜷ au ꜹꜻ av ꜽ ay ƀƃɓᵬᶀḃḅḇｂ b ㍴ bar çćĉċčƈȼɕḉⅽꞓｃ c "
    "℅ c/o ℆ c/u ㎈ cal ㏄ cc ㏅ cd ㎝ cm ðďđƌȡɖɗᵭᶁᶑḋḍḏḑḓⅆⅾꝱꝺｄ d ㏈ dB ㍲ da ȸ db ㍷ dm "
    "ǆǳʣʥ dz èéêëēĕėęěȅȇȩɇɛᶒᶓḕḗḙḛḝẹẻẽếềểễệℯⅇⱸｅ e ƒᵮᶂḟꝼｆ f ﬀ ff ﬃ ffi ﬄ ffl ﬁ fi ﬂ fl "
    "㎙ fm ĝğġģǥǧǵɠɡᶃḡℊꞡｇ g ĥħȟɦɧḣḥḧḩḫẖℎⱨｈ h ㍱ hPa ㏊ ha ƕ hv ìíîïĩīĭįıǐȉȋɨᶖḭḯỉịℹⅈⅰｉ i "
    "ⅱ ii ⅲ iii ĳ ij ㏌ in ⅳ iv ⅸ ix ĵǰȷɉɟʝⅉｊ j ķƙǩᶄḱḳḵⱪꝁꝃꝅꞣｋ k ㎄ kA ㎑ kHz ㎪ kPa ㎸ kV "
    "㎾ kW ㎉ kcal ㎏ kg ㎞ km ㏏ kt ĺļľŀłƚȴɫɬɭᶅḷḹḻḽℓⅼⱡꝇꝉꝲｌ l ǉ lj ỻ ll ㏐ lm ㏑ ln ㏒ log "
    "ʪ ls ㏓ lx ʫ lz ɱᵯᶆḿṁṃⅿꝳｍ m ㎧ m/s ㎃ mA ㎷ mV ㎽ mW ㏔ mb ㎎ mg ㏕ mil ㎜ mm ㏖ mol ㎳ ms "
    "ñńņňŋƞǹȵɲɳᵰᶇṅṇṉṋꝴꞑꞥｎ n ㎁ nA ㎋ nF ㎵ nV ㎻ nW ǌ nj ㎚ nm ㎱ ns "
    "òóôõöøōŏőơǒǫǭȍȏȫȭȯȱṍṏṑṓọỏốồổỗộớờởỡợℴⱺꝋꝍｏ o ㍵ oV œ oe ƣ oi ꝏ oo ƥᵱᵽᶈṕṗꝑꝓꝕｐ p "
    "㏘ p.m. ㎀ pA ㎊ pF ㏗ pH ㎴ pV ㎺ pW ㍶ pc ㎰ ps ĸʠꝗꝙｑ q ȹ qp ŕŗřȑȓɍɼɽɾᵲᵳᶉṙṛṝṟꝵꞧｒ r "
    "㎭ rad ㎮ rad/s śŝşšſșȿʂᵴᶊṡṣṥṧṩẜẝꞩｓ s ㏛ sr ß ss ﬅﬆ st ţťŧƫƭțȶʈᵵṫṭṯṱẗⱦꝷꞇｔ t "
    "þᵺꝥꝧ th ʦ ts ùúûüũūŭůűųưǔǖǘǚǜȕȗʉᶙṳṵṷṹṻụủứừửữựｕ u ᵫ ue ʋᶌṽṿỽⅴⱱⱴꝟｖ v ⅵ vi ⅶ vii "
    "ⅷ viii ꝡ vy ŵẁẃẅẇẉẘⱳｗ w ᶍẋẍℌⅹｘ x ⅺ xi ⅻ xii ýÿŷƴȳɏẏẙỳỵỷỹỿｙ y źżžƶȥɀʐʑᵶᶎẑẓẕⱬｚ z "
    "︷﹛｛ { ∣｜ | ‖∥ || ︸﹜｝ } ˜～ ~ ℃ °C ℉ °F ΆἈἉἊἋἌἍἎἏᾈᾉᾊᾋᾌᾍᾎᾏᾸᾹᾺᾼ Α ΈἘἙἚἛἜἝῈ Ε "
    "ΉἨἩἪἫἬἭἮἯᾘᾙᾚᾛᾜᾝᾞᾟῊῌ Η ΊΪἸἹἺἻἼἽἾἿῘῙῚ Ι ΌὈὉὊὋὌὍῸ Ο Ῥ Ρ ΎΫὙὛὝὟῨῩῪ Υ "
    "ΏὨὩὪὫὬὭὮὯᾨᾩᾪᾫᾬᾭᾮᾯῺῼ Ω άἀἁἂἃἄἅἆἇὰᾀᾁᾂᾃᾄᾅᾆᾇᾰᾱᾲᾳᾴᾶᾷ α έἐἑἒἓἔἕὲ ε "
    "ήἠἡἢἣἤἥἦἧὴᾐᾑᾒᾓᾔᾕᾖᾗῂῃῄῆῇ η ΐίϊἰἱἲἳἴἵἶἷὶῐῑῒῖῗ ι όὀὁὂὃὄὅὸ ο ῤῥ ρ "
    "ΰϋύὐὑὒὓὔὕὖὗὺῠῡῢῦῧ υ ώὠὡὢὣὤὥὦὧὼᾠᾡᾢᾣᾤᾥᾦᾧῲῳῴῶῷ ω Ё Е ё е ";
// clang-format on

std::string_view take_word(std::string_view* words) {
  const std::string_view word = words->substr(0, words->find(' '));
  words->remove_prefix(word.size() + 1);
  return word;
}

absl::flat_hash_map<char32_t, std::string_view> read_rules() {
  absl::flat_hash_map<char32_t, std::string_view> replacements;
  for (const auto& [first, last] : kMarks)
    for (char32_t mark = first; mark <= last; ++mark) replacements[mark] = "";
  for (std::string_view words = kRules; !words.empty();) {
    std::string_view characters = take_word(&words);
    const std::string_view replacement = take_word(&words);
    for (size_t size = 0; !characters.empty(); characters.remove_prefix(size))
      replacements[first_character(characters, &size)] = replacement;
  }
  return replacements;
}

}  // namespace

std::string without_accents(std::string_view text) {
  static const auto replacements = read_rules();
  std::string out;
  out.reserve(text.size());
  for (size_t size = 0; !text.empty(); text.remove_prefix(size)) {
    count_work(kItemWork);
    const char32_t c = first_character(text, &size);
    const auto rule = size == 1 ? replacements.end() : replacements.find(c);
    out += rule == replacements.end() ? text.substr(0, size) : rule->second;
  }
  return out;
}

}  // namespace quorate::sql::unaccent
