package guard

import (
	"database/sql/driver"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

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
	if u.needsClaim {
		comparison = "="
	} else if u.once {
		comparison = "<"
	}
	changes = append(changes, column+" = "+s.bind(u.fence.Token()))
	s.text = fmt.Sprintf("UPDATE %s SET %s WHERE %s AND %s %s %s",
		s.target(), strings.Join(changes, ", "), s.condition(u.where), s.storedToken(), comparison, s.bind(u.fence.Token()))
	if s.Dialect != MySQL {
		s.text += fmt.Sprintf(" AND (SELECT count(*) FROM %s WHERE %s) = 1 RETURNING 1", s.target(), s.condition(u.where))
	}
	return s
}

// selectStatement reads the token, and then the columns.
func (u *update) selectStatement(where Where, columns []string) *statement {
	s := &statement{Table: u.Table}
	selected := []string{s.storedTokenAsText()}
	for _, name := range columns {
		selected = append(selected, s.quote(name))
	}
	s.text = fmt.Sprintf("SELECT %s FROM %s WHERE %s LIMIT 2", strings.Join(selected, ", "), s.target(), s.condition(where))
	if s.Dialect == MySQL {
		// In MySQL, the query uses FOR UPDATE. A plain read would see an old snapshot of the transaction, or would
		// begin a snapshot that makes the later reads of the application out of date.
		s.text += " FOR UPDATE"
	}
	return s
}

var withComparison = regexp.MustCompile(`^(.+?) *(<=|>=|!=|<|>)$`)

func (s *statement) condition(where Where) string {
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(where)) {
		name, operator := key, "="
		if found := withComparison.FindStringSubmatch(key); found != nil {
			name, operator = found[1], found[2]
		}
		switch {
		case isNull(where[key]) && operator == "=":
			parts = append(parts, s.quote(name)+" IS NULL")
		case isNull(where[key]) && operator == "!=":
			parts = append(parts, s.quote(name)+" IS NOT NULL")
		default:
			parts = append(parts, s.quote(name)+" "+operator+" "+s.bind(where[key]))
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
	return "COALESCE(CAST(" + s.quote(s.TokenColumn) + " AS DECIMAL(19)), 0)"
}

func (s *statement) storedTokenAsText() string {
	if s.Dialect == MySQL {
		return "CAST(" + s.storedToken() + " AS CHAR)"
	}
	return "CAST(" + s.storedToken() + " AS text)"
}

func (s *statement) bind(value any) string {
	if s.values = append(s.values, value); s.Dialect != PostgreSQL {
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
	if s.Dialect != PostgreSQL {
		// Use backticks in SQLite too, because SQLite treats an unknown name in double quotes as a string.
		mark = "`"
	}
	return mark + strings.ReplaceAll(name, mark, mark+mark) + mark
}
