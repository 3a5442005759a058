// lib/pq through database/sql: arrays, COPY, errors, cancellation, and a listener that reconnects.
package main

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/lib/pq"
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

func listen(db *sql.DB) {
	listener := pq.NewListener("application_name=listener", 10*time.Millisecond, time.Second, nil)
	check(listener.Listen("news"))
	check(listener.Ping())
	must(db.Exec("SELECT pg_notify('news', $1)", "first"))
	fmt.Println((<-listener.Notify).Extra)
	must(db.Exec("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'listener'"))
	fmt.Println("reconnected", <-listener.Notify == nil)
	must(db.Exec("NOTIFY news, 'second'"))
	fmt.Println((<-listener.Notify).Extra)
	check(listener.UnlistenAll())
	check(listener.Close())
}

func main() {
	db := must(sql.Open("postgres", ""))
	check(db.Ping())
	must(db.Exec("CREATE TABLE item (id int PRIMARY KEY, tags text[], raw bytea, made timestamptz, price numeric(6, 2))"))
	tx := must(db.BeginTx(context.Background(), &sql.TxOptions{Isolation: sql.LevelRepeatableRead}))
	load := must(tx.Prepare(pq.CopyIn("item", "id", "tags", "raw", "made")))
	for id := 1; id <= 3; id++ {
		must(load.Exec(id, pq.Array([]string{"a\tb", `"`}), []byte{0, 255}, time.Unix(1e9, 5000)))
	}
	fmt.Println(must(load.Exec()).RowsAffected())
	check(tx.Commit())

	rows := must(db.Query("SELECT tags, raw, made, price FROM item WHERE id = ANY($1)", pq.Array([]int{2, 9})))
	for _, column := range must(rows.ColumnTypes()) {
		precision, scale, _ := column.DecimalSize()
		fmt.Println(column.Name(), column.DatabaseTypeName(), precision, scale)
	}
	for rows.Next() {
		var tags pq.StringArray
		var raw, made, price any
		check(rows.Scan(&tags, &raw, &made, &price))
		fmt.Printf("%q %v %v %v\n", tags, raw, made.(time.Time).UTC(), price)
	}
	check(rows.Err())

	_, err := db.Exec("INSERT INTO item VALUES ($1)", 1)
	failure := err.(*pq.Error)
	fmt.Println(failure.Code.Name(), failure.Table, failure.Constraint, failure.Detail)
	listen(db)
	soon, cancel := context.WithTimeout(context.Background(), 300*time.Millisecond)
	defer cancel()
	_, err = db.ExecContext(soon, "SELECT pg_sleep(600)")
	fmt.Println("canceled", err != nil)
}
