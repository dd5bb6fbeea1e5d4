package userfile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// maxTitle is how many lines may stand above the header of a table.
const maxTitle = 20

// header looks for the line that names the columns, one of which somebody logs in by. It
// returns where that begins, and what parts the columns.
func header(ahead []byte) (at int, separator rune, ok bool) {
	lines := 0
	for line := range bytes.Lines(ahead) {
		most := 0
		for _, by := range ",;\t|" {
			r := csv.NewReader(bytes.NewReader(ahead[at:])) // a head may have line ends, in quotation marks
			r.Comma = by
			cells, _ := r.Read() // nil for one that is in no such form
			for _, cell := range cells {
				if _, names := nameRank(strings.TrimSpace(cell)); names && len(cells) > most {
					most, separator = len(cells), by
				}
			}
		}
		if most > 0 {
			return at, separator, true
		}
		if lines++; lines == maxTitle {
			break
		}
		at += len(line)
	}
	return 0, 0, false
}

// table reads the rows of a spreadsheet, saved as text.
func (f *file) table() (offset int64, err error) {
	ahead, _ := f.head.Peek(lookAhead) // shorter in a small file
	above, separator, ok := header(ahead)
	if !ok {
		return f.source.offset, errNoUsers
	}
	if _, err := io.CopyN(io.Discard, f.source, int64(above)); err != nil {
		return f.source.offset, err
	}
	begin := f.source.offset
	rows := csv.NewReader(f.source)
	rows.Comma, rows.FieldsPerRecord = separator, -1
	columns, err := rows.Read()
	if err != nil {
		return begin, err
	}
	for i := range columns {
		columns[i] = strings.Join(strings.Fields(columns[i]), " ")
	}
	for {
		f.source.left = MaxEntry
		from := begin + rows.InputOffset()
		cells, err := rows.Read()
		end := begin + rows.InputOffset() - 1 // its line's
		_, malformed := errors.AsType[*csv.ParseError](err)
		var u User
		switch {
		case errors.Is(err, io.EOF):
			return end, nil
		case malformed:
			err = errors.New("misplaced or missing quotation mark; enclose the value in quotation marks and double each one inside it")
		case errors.Is(err, errEntryTooLong):
			return from, fmt.Errorf("%w: check for a missing closing quotation mark", err)
		case err != nil:
			return from, err
		case strings.TrimSpace(strings.Join(cells, "")) == "":
			continue
		default:
			u, err = f.row(columns, cells)
		}
		if !f.take(u, end, err) {
			return end, nil
		}
	}
}

func (f *file) row(columns, cells []string) (User, error) {
	if len(cells) == 1 && len(columns) > 1 {
		return User{}, fmt.Errorf("%.40q is not a valid row: it has no separator", cells[0])
	}
	var t tuple
	for i, cell := range cells {
		cell = strings.TrimSpace(cell)
		switch {
		case cell == "":
		case i >= len(columns):
			return User{}, fmt.Errorf("%d values for %d columns: enclose values that contain the separator in quotation marks", len(cells), len(columns))
		case columns[i] == "":
			t.binary = append(t.binary, fmt.Sprintf("column %d, which has no name", i+1))
		case strings.HasPrefix(cell, "X'") && strings.HasSuffix(cell, "'"): // csvde
			t.binary = append(t.binary, columns[i])
		default:
			if _, names := nameRank(columns[i]); names && isRounded(cell) {
				return User{}, fmt.Errorf("%s: %s looks like a number that a spreadsheet has rounded: format the column as text and export again", columns[i], cell)
			}
			t.add(columns[i], cell)
		}
	}
	if len(t.of("objectClass")) > 0 && !t.isPerson() {
		return User{}, ErrNobody
	}
	return t.user(f)
}

// isRounded knows a long number as spreadsheets show it, such as 1.23457E+11.
func isRounded(cell string) bool {
	_, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	return err == nil && strings.Contains(cell, "E+")
}
