# DBD::Pg: prepared statements, savepoints, COPY and metadata.
use v5.36;
use DBI;

my $db = DBI->connect('dbi:Pg:', '', '', {RaiseError => 1, PrintError => 0});

sub show ($rows, @columns) {
  say join '|', map { ref ? "@$_" : $_ // 'null' } @$_ for @{$rows->fetchall_arrayref(\@columns)};
}

$db->do('CREATE TABLE item (id serial PRIMARY KEY, name varchar(20) UNIQUE, tags int[], parent int REFERENCES item)');
my $insert = $db->prepare('INSERT INTO item (name, tags) VALUES (?, ?)');
$db->begin_work;
$insert->execute("n$_", [$_, 7]) for 1 .. 3;
say $db->last_insert_id(undef, 'public', 'item', undef);
$db->pg_savepoint('before');
eval { $insert->execute('n1', undef) } or say $db->state;
$db->pg_rollback_to('before');
$db->commit;
$db->do('COPY item (name) FROM STDIN');
$db->pg_putcopydata("copied\n");
$db->pg_putcopyend;
my $select = $db->prepare('SELECT * FROM item ORDER BY id');
$select->execute;
say "@{$select->{pg_type}} @{$select->{NULLABLE}}";
show $select;
show $db->table_info(undef, 'public', '%', 'TABLE');
show $db->column_info(undef, 'public', 'item', '%');
show $db->primary_key_info(undef, 'public', 'item');
show $db->foreign_key_info(undef, 'public', 'item', undef, 'public', 'item');
show $db->statistics_info(undef, 'public', 'item', 1, 0), 3, 5, 8;
say $db->ping;
