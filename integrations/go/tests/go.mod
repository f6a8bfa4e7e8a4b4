// The tests that need real nodes or databases. They are a module of their own, so that the client has no dependencies.
module tests

go 1.25

require (
	github.com/go-sql-driver/mysql v0.0.0
	github.com/lib/pq v0.0.0
	holdfast v0.0.0
)

replace (
	github.com/go-sql-driver/mysql => /usr/share/gocode/src/github.com/go-sql-driver/mysql
	github.com/lib/pq => /usr/share/gocode/src/github.com/lib/pq
	holdfast => ../
)
