<?php
// PDO: native and emulated prepared statements, COPY, a scrollable cursor and column metadata.
function show(...$values) { echo json_encode($values), "\n"; }

$db = new PDO('pgsql:', options: [PDO::ATTR_DEFAULT_FETCH_MODE => PDO::FETCH_ASSOC]);
$db->exec('CREATE TABLE item (id serial PRIMARY KEY, name varchar(20) UNIQUE, price numeric(6, 2), sold bool)');
foreach (['native' => false, "it's emulated" => true] as $name => $emulate) {
    $insert = $db->prepare('INSERT INTO item VALUES (DEFAULT, :name, :price, :sold)', [PDO::ATTR_EMULATE_PREPARES => $emulate]);
    $insert->bindValue('name', $name);
    $insert->bindValue('price', 2.5);
    $insert->bindValue('sold', $emulate, PDO::PARAM_BOOL);
    $insert->execute();
    show($db->lastInsertId(), $db->lastInsertId('item_id_seq'));
}
$db->beginTransaction();
try {
    $insert->execute();
} catch (PDOException $error) {
    show($error->getMessage(), $db->rollBack());
}
$db->pgsqlCopyFromArray('item', ["9\tcopied\t1\tt"]);
show($db->pgsqlCopyToArray('item'));
$column = $db->query('SELECT price FROM item')->getColumnMeta(0);
show($column['table'], $column['native_type'], $column['precision']);
$rows = $db->prepare('SELECT * FROM item ORDER BY id', [PDO::ATTR_CURSOR => PDO::CURSOR_SCROLL]);
$rows->execute();
show($rows->fetch(PDO::FETCH_ASSOC, PDO::FETCH_ORI_LAST), $rows->fetch(PDO::FETCH_ASSOC, PDO::FETCH_ORI_PRIOR));
