package userfile

import (
	"cmp"
	"encoding/csv"
	"io"
	"strings"

	"sojourn/internal/users/identity"
)

// TableWriter writes users as a CSV table from which a Reader gets the same values.
type TableWriter struct {
	rows       *csv.Writer
	columns    []tableColumn
	isOwnTable bool
}

// tableColumn is a column of a TableWriter: the username, the account status, or an attribute.
type tableColumn struct {
	isName, isStatus bool
	attribute        string
}

// NewTableWriter writes the header row for the given columns: userName, inetUserStatus, and
// attributes by their stored or common names. An attribute whose name a Reader would take for
// something else, such as "status", gets the heading "attributes.status". A column can also be
// requested in that form.
func NewTableWriter(w io.Writer, columns []string) (*TableWriter, error) {
	t := &TableWriter{rows: csv.NewWriter(w), isOwnTable: isOwnHeader(columns)}
	header := make([]string, len(columns))
	for i, heading := range columns {
		name := parseFieldName(heading)
		_, isCommon := identity.StoredAttributeName(heading)
		column := tableColumn{isName: strings.EqualFold(heading, "userName"), isStatus: strings.EqualFold(heading, "inetUserStatus"), attribute: heading}
		switch {
		case column.isName, column.isStatus, name.kind == loginField, name.kind == roleField, strings.EqualFold(heading, identity.AttributeReset):
		case isCommon && name.kind == groupsField: // under another heading, a Reader would shorten paths and distinguished names
			heading, column.attribute = name.attribute, name.attribute
		case isCommon, name.kind == customField, identity.IsGroupAttribute(heading):
			column.attribute = name.attribute
		case name.kind != plainField, name.attribute != heading:
			heading = customPrefix + heading
		}
		header[i], t.columns = heading, append(t.columns, column)
	}
	return t, t.rows.Write(header)
}

// Write writes the row of one user.
func (t *TableWriter) Write(user identity.Identity) error {
	cells := make([]string, len(t.columns))
	for i, column := range t.columns {
		switch {
		case column.isName:
			cells[i] = formatCell([]string{user.Name}, "", false)
		case column.isStatus:
			cells[i] = string(cmp.Or(user.Status, identity.Active))
		default:
			cells[i] = formatCell(user.Values(column.attribute), column.attribute, t.isOwnTable)
		}
	}
	return t.rows.Write(cells)
}

// Flush writes the rows that are still buffered.
func (t *TableWriter) Flush() error {
	t.rows.Flush()
	return t.rows.Error()
}
