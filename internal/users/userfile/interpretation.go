package userfile

import (
	"cmp"
	"slices"
)

// Interpretation describes how a Reader understood a file. It contains no passwords, hashes or
// other secrets.
type Interpretation struct {
	// Format is JSON, CSV, LDIF, Authelia or htpasswd. It is empty if the format is unknown.
	Format string `json:"format"`
	// Fields lists the columns or fields in the order of the file. A field that was used in several
	// ways is listed once for each.
	Fields []FieldUse `json:"fields"`
	// NotImported lists the user data in the file that is not imported into Sojourn.
	NotImported []Finding `json:"notImported"`
	// Warnings lists what the operator has to check or do.
	Warnings []Finding `json:"warnings"`
	// Truncated is true if one of the lists reached its limit of 500 items.
	Truncated bool `json:"truncated,omitempty"`
}

// maxInterpretationItems limits each list of an Interpretation.
const maxInterpretationItems = 500

// Use is what an import does with a field.
type Use string

// The uses of a field.
const (
	Stored  Use = "stored"  // stored as something that has a meaning in Sojourn
	Kept    Use = "kept"    // stored as an attribute that Sojourn itself does not read
	LeftOut Use = "leftOut" // not stored
)

// FieldUse says what an import does with a field, and for how many users.
type FieldUse struct {
	Field string `json:"field"`
	Use   Use    `json:"use"`
	// Detail states how the field is stored, or why it is left out.
	Detail string `json:"detail"`
	Users  int    `json:"users"`
}

// reasonEmpty is the detail of a field that has no value for any user.
const reasonEmpty = "empty"

// Finding is a statement about some users, or about the whole file if Users is empty.
type Finding struct {
	Text  string   `json:"text"`
	Users []string `json:"users,omitempty"`
}

// Merge adds the interpretation of another file of the same export.
func (i *Interpretation) Merge(other Interpretation) {
	r := recorder{Interpretation: *i}
	r.Format, r.Truncated = cmp.Or(r.Format, other.Format), r.Truncated || other.Truncated
	for _, use := range other.Fields {
		switch index := slices.IndexFunc(r.Fields, func(f FieldUse) bool { return f.Field == use.Field && f.Use == use.Use && f.Detail == use.Detail }); {
		case index >= 0:
			r.Fields[index].Users += use.Users
		case len(r.Fields) < maxInterpretationItems:
			r.Fields = append(r.Fields, use)
		default:
			r.Truncated = true
		}
	}
	for _, f := range other.NotImported {
		r.addFinding(&r.NotImported, f.Text, f.Users...)
	}
	for _, f := range other.Warnings {
		r.addFinding(&r.Warnings, f.Text, f.Users...)
	}
	*i = r.result()
}

// recorder builds an Interpretation from the entries of a file.
type recorder struct {
	Interpretation
	fieldIndex map[FieldUse]int // position in Fields; the key's Users is zero
}

// addUser records how the fields of a valid entry were used.
func (r *recorder) addUser(d decoded) {
	counted := make(map[int]bool, len(d.uses))
	for _, use := range d.uses {
		index, known := r.fieldIndex[use]
		if !known {
			if len(r.Fields) == maxInterpretationItems {
				r.Truncated = true
				continue
			}
			index = len(r.Fields)
			r.fieldIndex[use], r.Fields = index, append(r.Fields, use)
		}
		if !counted[index] {
			counted[index] = true
			r.Fields[index].Users++
		}
	}
	for _, text := range d.NotImported {
		r.addFinding(&r.NotImported, text, d.Name)
	}
	for _, text := range d.warnings {
		r.addFinding(&r.Warnings, text, d.Name)
	}
}

// warn adds a warning about the whole file.
func (r *recorder) warn(text string) { r.addFinding(&r.Warnings, text) }

func (r *recorder) addFinding(list *[]Finding, text string, users ...string) {
	switch index := slices.IndexFunc(*list, func(f Finding) bool { return f.Text == text }); {
	case index >= 0:
		(*list)[index].Users = append((*list)[index].Users, users...)
	case len(*list) < maxInterpretationItems:
		*list = append(*list, Finding{text, users})
	default:
		r.Truncated = true
	}
}

// result returns the interpretation so far. It lists a field as empty only if the field had no
// other use.
func (r *recorder) result() Interpretation {
	position, hasValue := map[string]int{}, map[string]bool{}
	for i, use := range slices.Backward(r.Fields) {
		position[use.Field], hasValue[use.Field] = i, hasValue[use.Field] || use.Detail != reasonEmpty
	}
	result := r.Interpretation
	result.Fields = slices.DeleteFunc(append([]FieldUse{}, r.Fields...), func(use FieldUse) bool { return use.Detail == reasonEmpty && hasValue[use.Field] })
	slices.SortStableFunc(result.Fields, func(a, b FieldUse) int { return cmp.Compare(position[a.Field], position[b.Field]) })
	result.NotImported, result.Warnings = append([]Finding{}, r.NotImported...), append([]Finding{}, r.Warnings...)
	return result
}
