package userfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// maxHeaderSearchLines is how many lines at the start of a CSV file are searched for the header
// row.
const maxHeaderSearchLines = 20

// header is the position of a CSV file's header row.
type header struct {
	offset    int
	separator rune
	columns   int // the number of columns that have a name
}

// findHeader finds the header row in prefix, the first bytes of a CSV file. The header is the first
// line with a column for the username or the email address. A line with only that one cell is a
// title if such a line with more cells follows. The result has no columns if there is no header.
func (r *Reader) findHeader(prefix []byte) (found header) {
	offset, lines := 0, 0
	for line := range bytes.Lines(prefix) {
		best := header{}
		for _, separator := range ",;\t|" {
			rows := csv.NewReader(bytes.NewReader(prefix[offset:])) // parse beyond this line, because a quoted column name may contain newlines
			rows.Comma, rows.TrimLeadingSpace = separator, separator != '\t'
			cells, _ := rows.Read() // a line that does not parse with this separator is not the header
			cells = slices.DeleteFunc(cleanHeader(cells), func(cell string) bool { return cell == "" })
			if len(cells) > best.columns && len(bytes.TrimSpace(line)) > 0 && slices.ContainsFunc(cells, r.canNameUser) {
				best = header{offset, separator, len(cells)}
			}
		}
		if best.columns > 1 || string(bytes.TrimSpace(line)) == "userName" {
			return best
		}
		if found.columns == 0 {
			found = best
		}
		if lines++; lines == maxHeaderSearchLines {
			break
		}
		offset += len(line)
	}
	return found
}

// cleanHeader collapses the whitespace in column names.
func cleanHeader(cells []string) []string {
	columns := make([]string, len(cells))
	for i, cell := range cells {
		columns[i] = strings.Join(strings.Fields(strings.TrimPrefix(cell, "\ufeff")), " ")
	}
	return columns
}

// readCSV yields the users in a CSV file that starts with prefix. On failure, it also returns the
// file offset of the error.
func (r *Reader) readCSV(prefix []byte) (offset int64, err error) {
	h := r.findHeader(prefix)
	if h.columns == 0 {
		return r.source.offset, errUnknownFormat
	}
	r.report.Format = formatCSV
	if _, err := io.CopyN(io.Discard, r.source, int64(h.offset)); err != nil {
		return r.source.offset, err
	}
	start := r.source.offset
	rows := csv.NewReader(r.source)
	rows.Comma, rows.FieldsPerRecord, rows.TrimLeadingSpace = h.separator, -1, h.separator != '\t'
	columns, err := rows.Read()
	if err != nil {
		return start, err
	}
	columns = cleanHeader(columns)
	if err := r.checkColumns(columns); err != nil {
		return start, err
	}
	for {
		r.source.remaining = MaxEntryBytes
		rowStart := start + rows.InputOffset()
		cells, err := rows.Read()
		end := start + rows.InputOffset() - 1 // offset of the row's last byte, which gives its line number
		_, malformed := errors.AsType[*csv.ParseError](err)
		var d decoded
		switch {
		case errors.Is(err, io.EOF):
			return end, nil
		case malformed:
			err = errors.New("misplaced or missing quotation mark; enclose the value in quotation marks and double each one inside it")
		case errors.Is(err, errEntryTooLong):
			return rowStart, fmt.Errorf("%w: check for a missing closing quotation mark", err)
		case err != nil:
			return rowStart, err
		case strings.TrimSpace(strings.Join(cells, "")) == "":
			continue
		default:
			d, err = r.parseCSVRow(columns, cells)
		}
		if !r.emit(d, r.source.lineNumber(end), err) {
			return end, nil
		}
	}
}

// checkColumns returns an error if the operator's mapping names a column that the table lacks.
func (r *Reader) checkColumns(columns []string) error {
	for _, column := range columns {
		r.mapping.find(column)
	}
	return r.mapping.checkAllUsed()
}

// parseCSVRow converts one CSV row to a user. columns holds the names from the header row.
func (r *Reader) parseCSVRow(columns, cells []string) (decoded, error) {
	if what := describeNonUserRow(columns, cells); what != "" {
		r.report.warn("skipped " + what)
		return decoded{}, fmt.Errorf("%w: %s", ErrNotUser, what)
	}
	switch {
	case len(cells) == 1 && len(columns) > 1:
		return decoded{}, errors.New("the line is not a valid row: it has no separator")
	case len(cells) > len(columns) && strings.TrimSpace(strings.Join(cells[len(columns):], "")) != "":
		return decoded{}, fmt.Errorf("%d values for %d columns: enclose values that contain the separator in quotation marks", len(cells), len(columns))
	}
	u := r.newEntry()
	u.isOwnTable = isOwnHeader(columns)
	hasApostrophes := !u.isOwnTable && r.hasEscapedName(columns, cells)
	var fields []field
	for i, column := range columns {
		cell := ""
		if i < len(cells) {
			cell = cells[i]
		} else if kind := r.parseName(column).kind; kind != plainField && kind != customField && kind != metadataField {
			u.warn(fmt.Sprintf("some rows end before the column %s: check that the file is complete", column))
		}
		if hasApostrophes {
			cell = strings.TrimPrefix(cell, "'")
		}
		if column != "" {
			fields = append(fields, parseCell(column, cell))
		} else if strings.TrimSpace(cell) != "" {
			fields = append(fields, field{name: fmt.Sprintf("column %d, which has no name", i+1), unreadable: "give the column a name"})
		}
	}
	if classes := objectClasses(fields); len(classes) > 0 && !isPersonClass(classes) {
		return decoded{}, ErrNotUser
	}
	return u.decodeForeign(fields)
}

// hasEscapedName reports whether a row is from an export that puts an apostrophe before every text,
// as Auth0's does.
func (r *Reader) hasEscapedName(columns, cells []string) bool {
	for i, cell := range cells[:min(len(cells), len(columns))] {
		if strings.HasPrefix(cell, "'") && !isFormula(cell[1:]) && r.canNameUser(columns[i]) {
			return true
		}
	}
	return false
}

// describeNonUserRow describes a row that a spreadsheet or a template adds to the users. It returns
// "" for any other row.
func describeNonUserRow(columns, cells []string) string {
	filled := slices.DeleteFunc(slices.Clone(cells), func(cell string) bool { return strings.TrimSpace(cell) == "" })
	hasText := func(cell string) bool { return strings.Trim(cell, "0123456789.,-% ") != "" }
	switch {
	case isTotalsLabel(filled[0]) && !slices.ContainsFunc(filled[1:], hasText):
		return "a row of totals"
	case isEntraExample(columns, cells):
		return "the example row of Entra's template"
	case len(columns) > 1 && strings.TrimSpace(strings.TrimPrefix(cells[0], "\ufeff")) == columns[0] && slices.Equal(cleanHeader(cells), columns):
		return "a repeated header row"
	}
	return ""
}

// isEntraExample reports whether a row is the example that Entra's template comes with.
func isEntraExample(columns, cells []string) bool {
	i := slices.IndexFunc(cells, func(cell string) bool { return strings.HasPrefix(strings.TrimSpace(cell), "Example:") })
	if i < 0 || i >= len(columns) {
		return false
	}
	_, isTemplate := stripNotes(columns[i])
	return isTemplate
}
