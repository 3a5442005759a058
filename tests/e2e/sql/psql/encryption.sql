-- pgcrypto's encryption. PostgreSQL wrote the messages in the table. clients/extension_dumps.sh has the other direction.
CREATE EXTENSION pgcrypto;
\pset format unaligned
\set VERBOSITY terse
SELECT type, length(key), encrypt('sixteen letters.', key, type), encrypt_iv('sixteen letters.', key, 'short', type)
  FROM unnest('{aes,AES-ECB,rijndael-cbc/pad:none,3des}'::text[]) type, unnest(ARRAY['k', '17 bytes of a key', repeat('k', 40)]::bytea[]) key ORDER BY 1, 2;
SELECT decrypt_iv(encrypt_iv('', 'k', 'iv', 'aes'), 'k', 'iv', 'aes'), encrypt('', 'k', 'aes/pad:none');
SELECT encrypt('odd', 'k', 'aes/pad:none');
SELECT decrypt(encrypt('text', 'k', 'aes'), 'other', 'aes');
SELECT encrypt('', 'k', 'aes-ctr');
SELECT encrypt('', 'k', 'aes/mode:x');
CREATE TABLE message (options text, data text);
INSERT INTO message VALUES
  ('', 'ww0EBwMCRhuZa/a1NJ580j0Bj1W3KbaCHdr0OGCfAws122b7glTKimNNZ0kInqYH+zLPQRFkSzlDON1+nm151IIuxNKYTtWmRiO31pUZ'),
  ('cipher-algo=aes256, compress-algo=1', 'ww0ECQMCQawZ16fm4MNv0kIBUkMDQ9TZ+0wpDI9ZB1lbw22dv4qRwEs4PIElSnfp9sf3sJvH91Gk/MMSQyBFePI9wcO5JbGr+yJEKSLs++xymUI='),
  ('cipher-algo=3des, disable-mdc=1, s2k-mode=1', 'wwwEAgEC3W+9XEowJOnJHtAl728dD8yezsLShLYecbVxlLJnIEsc1nQ8fISOiQ=='),
  ('sess-key=1, s2k-cipher-algo=aes192, s2k-digest-algo=md5, compress-algo=2', 'wx4ECAMBu0mwA0i+VDdz1ZkH4987QKAX2IDTN+sZYy3SSAGXrX5zK5m0w+MuDAm7aPKgEHyQI1nWl3LjMzYt39pvUE0oG1Nzsco96Jhx9rlhqs27vwmyC9roKfp94btzLb9sF4kCwxOzBg=='),
  ('s2k-mode=0, convert-crlf=1, unicode-mode=1', 'wwQEBwAC0j4BiqyXAHZG8GHNAnGjNxOuFQNf7//Re6/uZPbtew6SuGOnieSwJ0dWyxAcK8I5ROBenUqe4CbBIJedOgI9mw==');
SELECT options, to_json(pgp_sym_decrypt(m, 'key', options)), pgp_sym_decrypt_bytea(m, 'key'), pgp_key_id(m),
  pgp_sym_decrypt(pgp_sym_encrypt(repeat(E'ab\n', 3000), 'key', options), 'key', options) = repeat(E'ab\n', 3000)
  FROM message, decode(data, 'base64') m;
SELECT pgp_sym_encrypt('same', 'key') = pgp_sym_encrypt('same', 'key');
SELECT pgp_sym_decrypt(decode(data, 'base64'), 'other') FROM message;
SELECT pgp_sym_decrypt(set_byte(m, 45, get_byte(m, 45) # 1), 'key') FROM message, decode(data, 'base64') m WHERE options = '';
SELECT pgp_sym_decrypt(pgp_sym_encrypt_bytea('bytes', 'key'), 'key');
SELECT pgp_sym_decrypt(pgp_sym_encrypt('a', 'key'), 'key', 'expect-cipher-algo=aes256');
SELECT pgp_sym_encrypt('a', '');
SELECT pgp_sym_encrypt('a', 'key', 'cipher-algo=rot13');
SELECT pgp_sym_encrypt('a', 'key', 's2k-count=5');
SELECT armor(''), armor(repeat('x', 57)::bytea, '{Version,Comment}', '{1,"a: b"}');
SELECT dearmor(E'before\n' || armor('data', '{a}', '{b}') || 'after'), h.* FROM pgp_armor_headers(armor('data', '{a}', '{b: c}')) h;
SELECT dearmor(replace(armor('data'), 'ZGF0', 'ZGF1'));
SELECT armor('', '{"a: b"}', '{c}');
-- An RSA key of 1,024 bits that was made for this test, without a password, and a message for it.
CREATE TABLE pair AS SELECT decode('uQCNBAAAAAABBADYGNUvPB5++FqNM43I/YkGeoHHlSN4XZ5WEefmpWLdgC8t65RvtvRoUqbbdAhx4h32jdaW/zkps12zQHNw732DC04AorL6nX0hcnDK1RUm/PKct3H+cR/nCELCkNy/veygDu5NEoKs8r4zRDP/lJUtwPtr/Q+SFXGW91zMJHuLAwARAQAB', 'base64') AS public,
  decode('nQHYBAAAAAABBADYGNUvPB5++FqNM43I/YkGeoHHlSN4XZ5WEefmpWLdgC8t65RvtvRoUqbbdAhx4h32jdaW/zkps12zQHNw732DC04AorL6nX0hcnDK1RUm/PKct3H+cR/nCELCkNy/veygDu5NEoKs8r4zRDP/lJUtwPtr/Q+SFXGW91zMJHuLAwARAQABAAQAjc7l/0RFgu75hVXCgpYWWKEGD3IIP9G3uSWw98OqeE7JJypEU3dNNjSe+L5RWGKZZRW5L4e2/G2PXLU7zG3s/2AflWeT55SyGaLTP/cm+u1yLbWO0vCs/qkuD/yNxUJhC+1WX3Vkm0wdKNm7eKxCfuWAWc7Pci2eBVCHov3k32kCAOWnDkX7BNGHQidSn85Jz3JN+mT3mjEKmayHQtmKhcZNU+21y+kM7yqoiGEto07CSIhP3u35Mga0hhmdzZNok4UCAPDjpbp+JHLxQc7dmjMIo/mvzNGb3BJSFNOCuo2W62xCkrr16jgoA+LVIWn9h8sQYk06iN4OE9XOtaWByBL9FucCALED0aGFf3bfm7UhRTKkA9TCvm3bpI4VYnZ/jQ6ZgiQ4X6b1FfVZ6Lj3e0BidwG0K+E0SENpBiKiDIS2wQtzEvSmwA==', 'base64') AS secret,
  decode('wYwDl9zUYDt44YoBA/sFrGD7/Tb9wjSuuXWc9quJRwTeJ+JMgte3QSM+eFdOmie2FpA0+Sfe/oNFluW4q4y9Jbe2XwoOSzAIfd2ECxL2ptwrepQ5r86B/oc9+7wE3NoCptYxw0GRZHDlMO8swHrWwvrkF8KXz5uDMrVsoO1T7wv3P43w1RhmaW5yBsLwQNI1AT1D928dszsL0vArYsWvBpjqXBHDo15ZLV738mMs9BlQw3naElsOXoXI9SKWyj6G0ut4vZE=', 'base64') AS message;
SELECT pgp_pub_decrypt(message, secret), pgp_pub_decrypt_bytea(pgp_pub_encrypt_bytea('\x00ff', public), secret), pgp_key_id(public), pgp_key_id(message) FROM pair;
SELECT pgp_pub_decrypt(message, public) FROM pair;
SELECT pgp_pub_encrypt('a', secret) FROM pair;
SELECT pgp_pub_decrypt(set_byte(message, 20, get_byte(message, 20) # 1), secret) FROM pair;
