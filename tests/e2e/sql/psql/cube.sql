-- cube and earthdistance.
CREATE EXTENSION earthdistance;
CREATE EXTENSION earthdistance CASCADE;
\pset format unaligned
\set VERBOSITY default
SELECT c, cube_dim(c), cube_is_point(c), cube_size(c), cube_send(c) FROM unnest('{(),1,"-1.5e3, .5","[(1,2),(1,2)]","(3,0),(1,-Inf)"}'::cube[]) c;
SELECT '(1,2),(3)'::cube;
SELECT '[(1)]'::cube;
SELECT '1, 2 3.5'::cube;
SELECT '(1,'::cube;
SELECT '1e999'::cube;
SELECT ('0' || repeat(',0', 100))::cube;
\set VERBOSITY verbose
SELECT cube(1), cube(2, 1), cube('{1,2}'::float8[], '{1,3}'), cube(cube(1), 2, 3), cube_subset('(1,2,3),(4,5,6)', '{3,1,1}');
SELECT cube_subset('1', '{2}');
CREATE TABLE box (id serial, c cube UNIQUE);
INSERT INTO box (c) VALUES ('(3,4),(1,2)'), ('(1,2)'), ('(1,2,0)'), ('(-1),(5)'), ('(0,0,-2),(9,9,2)');
INSERT INTO box (c) VALUES ('(1,4),(3,2)');
SELECT c, c -> 2, c ~> 2, c ~> -3, cube_ur_coord(c, 2), cube_enlarge(c, 1, 2), cube_enlarge(c, -1.5, 4) FROM box ORDER BY c;
SELECT a.id, b.id, a.c @> b.c, a.c && b.c, a.c <-> b.c, a.c <#> b.c, a.c <=> b.c, cube_union(a.c, b.c), cube_inter(a.c, b.c) FROM box a, box b ORDER BY 1, 2;

CREATE TABLE town (name text, lat float8, lng float8, place earth GENERATED ALWAYS AS (ll_to_earth(lat, lng)) STORED);
CREATE INDEX ON town USING gist (ll_to_earth(lat, lng));
CREATE INDEX ON town (place);
INSERT INTO town VALUES ('Berlin', 52.52, 13.405), ('Potsdam', 52.39, 13.065), ('Sydney', -33.87, 151.21), ('Pole', 90, 0);
SELECT name, latitude(place)::numeric(9, 4), longitude(place)::numeric(9, 4), round(earth_distance(place, ll_to_earth(52.5, 13.4))),
  round(point(lng, lat) <@> point(13.4, 52.5)) FROM town ORDER BY place;
CREATE VIEW near AS SELECT name FROM town WHERE earth_box(ll_to_earth(52.5, 13.4), 30000) @> ll_to_earth(lat, lng);
SELECT * FROM near ORDER BY 1;
SELECT count(DISTINCT a.place), count(*) FILTER (WHERE a.place = ll_to_earth(90, 0)) FROM town a JOIN town b USING (place);
SELECT earth(), round(sec_to_gc(1e7)), round(gc_to_sec(1e9)), sec_to_gc(-1), round(latitude(cube(cube(cube(0), 0), earth())));
\set VERBOSITY terse
SELECT '(1,2,3)'::text::earth;
SELECT cube(0, earth())::earth;
SELECT pg_get_indexdef('town_ll_to_earth_idx'::regclass);
DROP EXTENSION cube;
DROP EXTENSION cube CASCADE;
SELECT * FROM town ORDER BY 1;
CREATE ROLE cube_user;
GRANT CREATE ON DATABASE postgres TO cube_user;
GRANT CREATE ON SCHEMA public TO cube_user;
SET ROLE cube_user;
CREATE EXTENSION cube;
CREATE EXTENSION earthdistance;
RESET ROLE;
DROP OWNED BY cube_user;
DROP ROLE cube_user;
