# Ruby's pg: type maps read from the catalog, prepared statements, COPY, single-row mode and notifications.
require 'json'
require 'pg'

db = PG.connect
db.type_map_for_results = PG::BasicTypeMapForResults.new(db)
db.type_map_for_queries = PG::BasicTypeMapForQueries.new(db)
db.exec('CREATE TABLE item (id int PRIMARY KEY, doc jsonb, tags text[], made timestamptz)')
db.prepare('insert', 'INSERT INTO item VALUES ($1, $2, $3, $4)')
puts (0..3).map { |i| db.describe_prepared('insert').paramtype(i) }.to_json
db.transaction { 2.times { |i| db.exec_prepared('insert', [i, { n: i }, ['a b', nil], Time.utc(2020)]) } }
begin
  db.transaction { db.exec('DELETE FROM item; INSERT INTO item VALUES (NULL)') }
rescue PG::NotNullViolation => e
  puts e.message, e.result.error_field(PG::PG_DIAG_COLUMN_NAME)
end
db.copy_data('COPY item (id, doc) FROM STDIN', PG::TextEncoder::CopyRow.new) { db.put_copy_data([5, '[true]']) }
db.send_query('SELECT * FROM item ORDER BY id')
db.set_single_row_mode
db.get_result.stream_each { |row| puts row.to_json }
db.discard_results
db.exec('LISTEN news')
PG.connect { |other| other.exec("NOTIFY news, 'hello'") }
db.wait_for_notify { |channel, _pid, payload| puts "#{channel} #{payload}" }
