package guard

import (
	"database/sql/driver"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// limitWait limits how long the rest of the transaction waits for a frozen holder, unless the program has set a limit.
const limitWait = "(SELECT set_config('lock_timeout'," +
	" COALESCE(NULLIF(current_setting('lock_timeout'), '0'), '20s'), true)) IS NOT NULL"

// statement is SQL with its parameters. Columns are sorted, so that the same call always gives the same text.
type statement struct {
	Table
	text   string
	values []any
}

func (u *update) updateStatement() *statement {
	s := &statement{Table: u.Table}
	var changes []string
	for _, name := range slices.Sorted(maps.Keys(u.set)) {
		column := s.quote(name)
		if it, ok := u.set[name].(addition); ok {
			changes = append(changes, column+" = "+column+" + "+s.bind(it.amount))
		} else {
			changes = append(changes, column+" = "+s.bind(u.set[name]))
		}
	}
	column, comparison := s.quote(s.TokenColumn), "<="
	if u.once {
		comparison = "<"
	}
	changes = append(changes, column+" = "+s.bind(u.fence.Token()))
	matches := s.condition(u.where)
	s.text = fmt.Sprintf("UPDATE %s SET %s WHERE %s AND (%s IS NULL OR %s %s %s)",
		s.target(), strings.Join(changes, ", "), matches, column, s.storedToken(), comparison, s.bind(u.fence.Token()))
	if s.Dialect == PostgreSQL {
		s.text += fmt.Sprintf(" AND %s AND (SELECT count(*) FROM %s WHERE %s) = 1 RETURNING %s",
			limitWait, s.target(), matches, s.storedTokenAsText())
	}
	return s
}

func (u *update) selectStatement(where Where) *statement {
	s := &statement{Table: u.Table}
	s.text = fmt.Sprintf("SELECT %s FROM %s WHERE %s LIMIT 2", s.storedTokenAsText(), s.target(), s.condition(where))
	if s.Dialect == MySQL {
		// A plain read would see an old snapshot, or fix the snapshot for the later reads of the program.
		s.text += " FOR UPDATE"
	}
	return s
}

func (s *statement) condition(where Where) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(where)) {
		if isNull(where[name]) {
			parts = append(parts, s.quote(name)+" IS NULL")
		} else {
			parts = append(parts, s.quote(name)+" = "+s.bind(where[name]))
		}
	}
	return strings.Join(parts, " AND ")
}

// isNull also recognizes a nil pointer, and a value such as an empty sql.NullString.
func isNull(value any) bool {
	converted, err := driver.DefaultParameterConverter.ConvertValue(value)
	return err == nil && converted == nil
}

// storedToken has a cast, because 9 would be newer than 10 in a text column.
func (s *statement) storedToken() string {
	return "CAST(" + s.quote(s.TokenColumn) + " AS DECIMAL(19))"
}

func (s *statement) storedTokenAsText() string {
	if s.Dialect == MySQL {
		return "CAST(" + s.storedToken() + " AS CHAR)"
	}
	return "CAST(" + s.storedToken() + " AS text)"
}

func (s *statement) bind(value any) string {
	if s.values = append(s.values, value); s.Dialect == MySQL {
		return "?"
	}
	return fmt.Sprint("$", len(s.values))
}

func (s *statement) target() string {
	parts := strings.Split(s.Name, ".")
	for i, part := range parts {
		parts[i] = s.quote(part)
	}
	return strings.Join(parts, ".")
}

func (s *statement) quote(name string) string {
	mark := `"`
	if s.Dialect == MySQL {
		mark = "`"
	}
	return mark + strings.ReplaceAll(name, mark, mark+mark) + mark
}
