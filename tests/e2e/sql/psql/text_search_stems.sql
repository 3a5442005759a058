-- Stored vectors and indexes hold stems. If this fails, the linked libstemmer stems in another way than
-- Snowball 2.2.0: searches would miss stored rows. Link that version; do not freeze this script again.
SELECT to_tsvector('english', 'added university organization emergency skis pasting geologist evening generously'),
       to_tsvector('german', 'Schülerinnen Haeuser Systeme wandeln'), to_tsvector('dutch', 'gelopen mogelijkheden huizen'),
       to_tsvector('french', 'bijoux mauvaise continuellement'), to_tsvector('spanish', 'educacion canciones') \gx
CREATE TABLE syllables (language name, list text);
INSERT INTO syllables VALUES
  ('arabic', 'ال ك ت ب ون ات ها م ي'),
  ('armenian', 'ա ներ ի ում տ կ ով'),
  ('greek', 'α ος ουμε κ λ τ ικ ές σ'),
  ('hindi', 'क र ता ने ों ल ing'),
  ('nepali', 'क र मा हरू ले को'),
  ('russian', 'а ов ами к н ё ость ся и ing'),
  ('tamil', 'க ள் ம ர கள் ின்'),
  ('yiddish', 'גע ל ער ן ט א ונג');
SELECT cfgname, md5(to_tsvector(oid, words)::text)
FROM pg_ts_config LEFT JOIN syllables ON language = cfgname,
     string_to_array(coalesce(list, 'a i o ka tar ing ed en er es ation mente heid lar nya ssa ä ó'), ' ') s,
     LATERAL (SELECT string_agg(a || b || c, ' ' ORDER BY a || b || c COLLATE "C") FROM unnest(s[:5]) a, unnest(s) b, unnest(s) c) w (words)
ORDER BY 1;
