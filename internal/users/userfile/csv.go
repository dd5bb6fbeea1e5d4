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

// maxHeaderSearchLines is how many lines at the start of a CSV file are searched for the header
// row.
const maxHeaderSearchLines = 20

// findHeader finds the header row in prefix, the first bytes of a CSV file. The header is the first
// line with a username column. It returns the row's byte offset and the column separator.
func findHeader(prefix []byte) (offset int, separator rune, ok bool) {
	lines := 0
	for line := range bytes.Lines(prefix) {
		maxColumns := 0
		for _, candidate := range ",;\t|" {
			r := csv.NewReader(bytes.NewReader(prefix[offset:])) // parse beyond this line, because a quoted column name may contain newlines
			r.Comma = candidate
			cells, _ := r.Read() // a line that does not parse with this separator is not the header
			for _, cell := range cells {
				if _, isUsername := usernameRank(strings.TrimSpace(cell)); isUsername && len(cells) > maxColumns {
					maxColumns, separator = len(cells), candidate
				}
			}
		}
		if maxColumns > 0 {
			return offset, separator, true
		}
		if lines++; lines == maxHeaderSearchLines {
			break
		}
		offset += len(line)
	}
	return 0, 0, false
}

// readCSV yields the users in a CSV file. On failure, it also returns the file offset of the error.
func (r *fileReader) readCSV() (offset int64, err error) {
	prefix, _ := r.buffered.Peek(sniffBytes) // the error only means that the file is shorter than sniffBytes
	headerOffset, separator, ok := findHeader(prefix)
	if !ok {
		return r.source.offset, errUnknownFormat
	}
	if _, err := io.CopyN(io.Discard, r.source, int64(headerOffset)); err != nil {
		return r.source.offset, err
	}
	start := r.source.offset
	rows := csv.NewReader(r.source)
	rows.Comma, rows.FieldsPerRecord = separator, -1
	columns, err := rows.Read()
	if err != nil {
		return start, err
	}
	for i := range columns {
		columns[i] = strings.Join(strings.Fields(columns[i]), " ")
	}
	for {
		r.source.remaining = MaxEntryBytes
		rowStart := start + rows.InputOffset()
		cells, err := rows.Read()
		end := start + rows.InputOffset() - 1 // offset of the row's last byte, which gives its line number
		_, malformed := errors.AsType[*csv.ParseError](err)
		var u User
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
			u, err = r.parseCSVRow(columns, cells)
		}
		if !r.emit(u, end, err) {
			return end, nil
		}
	}
}

// parseCSVRow converts one CSV row to a user. columns holds the names from the header row.
func (r *fileReader) parseCSVRow(columns, cells []string) (User, error) {
	if len(cells) == 1 && len(columns) > 1 {
		return User{}, fmt.Errorf("%.40q is not a valid row: it has no separator", cells[0])
	}
	var entry rawEntry
	for i, cell := range cells {
		cell = strings.TrimSpace(cell)
		switch {
		case cell == "":
		case i >= len(columns):
			return User{}, fmt.Errorf("%d values for %d columns: enclose values that contain the separator in quotation marks", len(cells), len(columns))
		case columns[i] == "":
			entry.skipped = append(entry.skipped, fmt.Sprintf("column %d, which has no name", i+1))
		case strings.HasPrefix(cell, "X'") && strings.HasSuffix(cell, "'"): // Microsoft's csvde writes binary values as X'hex'
			entry.skipped = append(entry.skipped, columns[i])
		default:
			if _, isUsername := usernameRank(columns[i]); isUsername && isScientificNotation(cell) {
				return User{}, fmt.Errorf("%s: %s looks like a number that a spreadsheet has rounded: format the column as text and export again", columns[i], cell)
			}
			entry.add(columns[i], cell)
		}
	}
	if len(entry.valuesOf("objectClass")) > 0 && !entry.isPerson() {
		return User{}, ErrNotUser
	}
	return entry.toUser(r)
}

// isScientificNotation reports whether a cell looks like a long number that a spreadsheet has
// rounded, such as 1.23457E+11.
func isScientificNotation(cell string) bool {
	_, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	return err == nil && strings.Contains(cell, "E+")
}
