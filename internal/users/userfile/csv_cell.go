package userfile

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sojourn/internal/users/identity"
)

// This file defines how a CSV cell holds an attribute's values, for both import and export. Values are
// separated by ";". An apostrophe precedes text that a spreadsheet would run as a formula. Values that
// would not be read back unchanged in that form are written as a JSON list.

// isOwnHeader reports whether a table follows the conventions of Sojourn's export, which is the
// case if its username column is spelled as in the documentation.
func isOwnHeader(columns []string) bool {
	return slices.Contains(columns, "userName") || slices.Contains(columns, "username")
}

// parseCell converts a CSV cell to a field.
func parseCell(column, cell string) field {
	cell = strings.TrimSpace(cell)
	var list []string
	switch {
	case cell == "":
		return textField(column)
	case cell[0] == '[' && json.Unmarshal([]byte(cell), &list) == nil:
		return textField(column, list...)
	case strings.HasPrefix(cell, "X'") && strings.HasSuffix(cell, "'"), isBinary(cell): // Microsoft's csvde writes binary values as X'hex'
		return field{name: column, unreadable: reasonBinary}
	case isScientificNotation(cell):
		return field{name: column, unreadable: "it looks like a number that a spreadsheet has rounded: format the column as text and export again"}
	case cell[0] == '\'' && isFormula(cell[1:]):
		cell = cell[1:]
	case len(cell) > len(`=""`) && strings.HasPrefix(cell, `="`) && strings.Index(cell[2:], `"`) == len(cell)-3: // ="007" makes Excel keep leading zeros
		cell = cell[2 : len(cell)-1]
	}
	return field{name: column, values: []string{cell}, isCell: true}
}

// splitCell splits a CSV cell into the values of an attribute. For email addresses, groups and identity
// provider links, every ";" separates values. For other attributes, ";" separates values only in
// Sojourn's own CSV format, and only if no space follows it, as one would in a sentence.
func splitCell(cell, attribute string, isOwnTable bool) []string {
	isList := attribute == identity.AttributeEmail || attribute == identity.AttributeUnverifiedEmail || identity.IsGroupAttribute(attribute) || identity.IsLinkAttribute(attribute)
	if !isList && (!isOwnTable || strings.Contains(cell, "; ")) {
		return []string{cell}
	}
	values := []string{}
	for value := range strings.SplitSeq(cell, ";") {
		if value = strings.TrimSpace(value); value != "" {
			values = append(values, value)
		}
	}
	return values
}

// formatCell returns the cell for an attribute's values. attribute is empty for a username, which is
// never split.
func formatCell(values []string, attribute string, isOwnTable bool) string {
	if len(values) == 0 {
		return ""
	}
	cell := strings.Join(values, ";")
	if isFormula(cell) {
		cell = "'" + cell
	}
	// encoding/csv drops a carriage return before a newline.
	f := parseCell("", cell)
	if f.isCell && slices.Equal(splitCell(f.values[0], attribute, isOwnTable), values) && !strings.Contains(cell, "\r") && !isTotalsLabel(cell) {
		return cell
	}
	var list bytes.Buffer
	encoder := json.NewEncoder(&list)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(values) // a list of strings can always be encoded
	return strings.TrimSpace(list.String())
}

// isFormula reports whether a spreadsheet would treat text as a formula. Users choose their own
// names and attributes, so an export must not let them run one (CSV injection).
func isFormula(text string) bool {
	isNumber := strings.Trim(text, "+-0123456789 ()/.") == ""
	return strings.HasPrefix(text, "=") || strings.HasPrefix(text, "@") || strings.ContainsAny(text[:min(1, len(text))], "+-\t\r") && !isNumber
}

// isScientificNotation reports whether a cell looks like a long number that a spreadsheet has
// rounded, such as 1.23457E+11.
func isScientificNotation(cell string) bool {
	if !strings.Contains(cell, "E+") {
		return false
	}
	_, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64)
	return err == nil
}

// isTotalsLabel reports whether a cell is the label of a spreadsheet's row of totals.
func isTotalsLabel(cell string) bool {
	return slices.Contains([]string{
		"Total", "TOTAL", "Totals", "Grand Total", "Grand total", "Sum", "Count", "Summe", "Gesamt", "Gesamtergebnis", "Ergebnis", "Anzahl", "Total général", "Total general", "Totale",
	}, strings.TrimSuffix(strings.TrimSpace(cell), ":"))
}
