package ui

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// originalField is the hidden field that holds a digest of each value that a form first showed.
const originalField = "original"

// Merge makes a form that edits a stored object retain the changes of other administrators. Call it for GET and
// POST, with the stored values in f.Fields, and before you read the submitted ones.
//
// In the request, it replaces each field that the viewer has not changed with the stored value. That includes a hidden
// revision, which then guards only against a change during the request. If the viewer and someone else have changed the
// same field, Merge marks it and returns an error for Reject. Sending that form again replaces the other change.
func (f *Form) Merge(r *Request) (conflict error) {
	stored := url.Values{}
	for _, field := range f.Fields {
		if field.isSubmitted() {
			stored.Set(field.Name, digestValues(field.listValues()))
		}
	}
	f.Fields = append(slices.Clone(f.Fields), Field{Type: Hidden, Name: originalField, Value: stored.Encode()})
	original, _ := url.ParseQuery(r.Field(originalField)) // without it, only the revision protects other changes
	if len(original) == 0 {
		return nil
	}
	r.Raw.HTTP.PostForm.Set(originalField, stored.Encode())
	isOutdated := !maps.EqualFunc(original, stored, slices.Equal)
	for i, field := range f.Fields {
		before := original.Get(field.Name)
		mine := digestValues(r.Fields(field.Name))
		theirs := stored.Get(field.Name)
		switch {
		case !stored.Has(field.Name) || mine == theirs:
		case !original.Has(field.Name) || mine == before:
			r.Raw.HTTP.PostForm[field.Name] = field.listValues()
		case slices.Equal(SplitLines(r.Fields(field.Name)...), SplitLines(field.listValues()...)): // the form may have been sent twice
		case theirs != before || isOutdated && (field.Dependent || field.IsSecret()):
			f.Fields[i].Error = "Stored value: " + field.describeValue()
			conflict = &Error{Status: http.StatusPreconditionFailed, Message: "Someone else changed this after you opened the page, so nothing was saved. " +
				"Check the marked fields, and send the form again to replace their stored values. The other fields are up to date."}
		}
	}
	return conflict
}

// IsChanged reports whether the viewer has submitted another value than the one in the field.
func (f Field) IsChanged(r *Request) bool {
	return digestValues(r.Fields(f.Name)) != digestValues(f.listValues())
}

// isSubmitted reports whether a browser sends the field as text.
func (f Field) isSubmitted() bool { return f.Type != Heading && f.Type != File && !f.Disabled }

// listValues returns what a browser sends for the field if the viewer does not change it.
func (f Field) listValues() []string {
	switch {
	case f.Type == Checkboxes || f.Type == Quantity:
		return f.Values
	case f.Type != Checkbox:
		return []string{f.Value}
	case f.Checked:
		return []string{"true"}
	}
	return nil
}

// digestValues returns a digest that ignores the order of values and their line endings, which browsers change.
func digestValues(values []string) string {
	text := strings.Join(slices.Sorted(slices.Values(values)), "\n")
	sum := sha256.Sum256([]byte(strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")))
	return hex.EncodeToString(sum[:8])
}

// describeValue returns the value of a field as the viewer would read it.
func (f Field) describeValue() string {
	i := slices.IndexFunc(f.Options, func(option Option) bool { return option.Value == f.Value && option.Label != "" })
	switch {
	case f.IsSecret():
		return "not shown"
	case f.Type == Checkbox && f.Checked:
		return "on"
	case f.Type == Checkbox:
		return "off"
	case f.Type == Quantity:
		return strings.Join(f.Values, " ")
	case i >= 0:
		return f.Options[i].Label
	}
	return cmp.Or(strings.Join(f.listValues(), ", "), "none")
}
