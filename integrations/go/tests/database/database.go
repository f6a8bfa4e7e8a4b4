// Package database opens the databases of the tests.
package database

import (
	"database/sql"
	"fmt"
	"net/url"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"

	"holdfast/guard"
)

// Open takes a URL that begins with postgresql:// or mysql://.
func Open(address string) (*sql.DB, guard.Dialect, error) {
	parsed, err := url.Parse(address)
	if err != nil {
		return nil, 0, err
	}
	if parsed.Scheme == "mysql" {
		db, err := sql.Open("mysql", fmt.Sprintf("%s@tcp(%s)%s", parsed.User, parsed.Host, parsed.Path))
		return db, guard.MySQL, err
	}
	query := parsed.Query()
	query.Set("sslmode", "disable")
	parsed.RawQuery = query.Encode()
	db, err := sql.Open("postgres", parsed.String())
	return db, guard.PostgreSQL, err
}
