// pgx: its pool, binary values and COPY, batches, nested transactions, notifications and its statement cache.
package main

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/jackc/pgconn"
	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func show(rows pgx.Rows, _ error) {
	for rows.Next() {
		fmt.Println(must(rows.Values())...)
	}
	if rows.Err() != nil {
		fmt.Println(rows.Err())
	}
}

func main() {
	ctx := context.Background()
	pool := must(pgxpool.Connect(ctx, ""))
	defer pool.Close()
	must(pool.Exec(ctx, `CREATE TABLE item (id bigint PRIMARY KEY, sizes int[], doc jsonb, made timestamptz,
		lasts interval, host inet, price numeric, key uuid)`))
	columns := []string{"id", "sizes", "doc", "made", "lasts", "host", "price", "key"}
	row := []any{1, []int32{3, 4}, map[string]int{"n": 1}, time.Unix(1e9, 0), time.Hour, net.IP{10, 0, 0, 1}, 2.5, [16]byte{7}}
	fmt.Println(pool.CopyFrom(ctx, pgx.Identifier{"item"}, columns, pgx.CopyFromRows([][]any{row})))
	show(pool.Query(ctx, "SELECT sizes, doc, made, lasts, host, price::float8, key FROM item"))

	const insert = "INSERT INTO item (id) VALUES ($1)"
	for _, ids := range [][]int{{2, 3}, {4, 1, 5}} { // a batch is one transaction
		batch := &pgx.Batch{}
		for _, id := range ids {
			batch.Queue(insert, id)
		}
		fmt.Println(pool.SendBatch(ctx, batch).Close())
	}
	check(pool.BeginTxFunc(ctx, pgx.TxOptions{IsoLevel: pgx.Serializable}, func(tx pgx.Tx) error {
		inner := must(tx.Begin(ctx))
		_, err := inner.Exec(ctx, insert, nil)
		fmt.Println(err.(*pgconn.PgError).Code, err.(*pgconn.PgError).ColumnName)
		check(inner.Rollback(ctx))
		_, err = tx.Exec(ctx, insert, 6)
		return err
	}))
	show(pool.Query(ctx, "SELECT id FROM item WHERE id > $1 ORDER BY id", pgx.QuerySimpleProtocol(true), 1))

	conn := must(pgx.Connect(ctx, ""))
	defer conn.Close(ctx)
	must(conn.Exec(ctx, "LISTEN news"))
	must(pool.Exec(ctx, "SELECT pg_notify($1, $2)", "news", "hello"))
	fmt.Println(must(conn.WaitForNotification(ctx)).Payload)

	const cached = "SELECT * FROM item WHERE id = $1"
	show(conn.Query(ctx, cached, 2))
	must(pool.Exec(ctx, "ALTER TABLE item ADD n int DEFAULT 7"))
	show(conn.Query(ctx, cached, 2)) // fails, and pgx forgets the statement
	show(conn.Query(ctx, cached, 2))
}
