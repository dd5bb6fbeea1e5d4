package settings

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// attribute defines one setting of a settings document: its JSON path, how it is decoded and
// encoded, and its text in the reference documentation.
type attribute struct {
	group, name string // group is empty for a top-level attribute
	decode      func(json.RawMessage) error
	encode      func() any
	// allowedValues and description are the texts about this setting in the reference
	// documentation. For a setting that Sojourn accepts but ignores, description explains why it
	// has no effect.
	allowedValues, description string
	ignored                    bool
	// isList marks an attribute that holds a list of strings. A single string counts as a
	// one-element list.
	isList bool
	// secret marks an attribute whose value the API always shows as null.
	secret bool
	// globalInAM marks a setting that AM allows only globally, but that Sojourn also accepts per
	// realm. A realm's settings document includes it only if that realm sets its own value.
	globalInAM bool
	// unknownKeys is an optional function for a setting whose value contains JSON objects. Given
	// that value, it returns the keys that Sojourn does not recognize.
	unknownKeys func(json.RawMessage) []string
	// processDefault marks a setting whose default value is not fixed, but comes from the
	// configuration with which the server was started.
	processDefault bool
	// unit is the time unit of a duration attribute, and zero for other attributes.
	unit time.Duration
	// choices lists the values of an attribute that accepts only a few names.
	choices []string
	// form, title and choiceTitles are set for the common settings, which the console edits by topic.
	form         FormID
	title        string
	choiceTitles []string
}

// path returns the attribute's dotted path in its document, such as "dynamic.maxIdleTime".
func (a attribute) path() string {
	if a.group == "" {
		return a.name
	}
	return a.group + "." + a.name
}

// hasPath reports whether a.path() equals path, without building that string.
func (a attribute) hasPath(path string) bool {
	prefix, ok := strings.CutSuffix(path, a.name)
	return ok && (a.group == "" && prefix == "" || a.group != "" && prefix == a.group+".")
}

func (a attribute) withDescription(description string) attribute {
	a.description = description
	return a
}

// withChoices documents that the attribute accepts only the given names.
func (a attribute) withChoices(names []string) attribute {
	a.choices, a.allowedValues = names, "`"+strings.Join(names, "`, `")+"`"
	return a
}

// markIgnored documents that the attribute has no effect, and why. Its value is still validated.
func (a attribute) markIgnored(reason string) attribute {
	a.description, a.ignored = reason, true
	return a
}

// ignoredAttr defines an AM setting that has no effect in Sojourn. Its value is stored and returned
// without validation. reason is the explanation for the reference documentation.
func ignoredAttr(group, name string, defaultValue any, reason string) attribute {
	return attribute{
		group: group, name: name, ignored: true, allowedValues: AnyValue, description: reason,
		decode: func(json.RawMessage) error { return nil },
		encode: func() any { return defaultValue },
	}
}

// ignoredSecretAttr is like ignoredAttr, for a secret that the API never returns.
func ignoredSecretAttr(group, name, reason string) attribute {
	a := ignoredAttr(group, name, nil, reason)
	a.secret, a.allowedValues = true, "secret"
	return a
}

// markGlobalInAM marks attrs as settings that AM has only globally and not per realm.
func markGlobalInAM(attrs ...attribute) []attribute {
	for i := range attrs {
		attrs[i].globalInAM = true
	}
	return attrs
}

// markProcessDefault marks attrs as settings whose defaults come from the process configuration.
func markProcessDefault(attrs ...attribute) []attribute {
	for i := range attrs {
		attrs[i].processDefault = true
	}
	return attrs
}

// newAttribute defines a setting whose value is stored in *dst. decode parses and validates its
// JSON value, and encode converts *dst back for display. If encode is nil, *dst is shown as it is.
// allowedValues is text for the reference documentation.
func newAttribute[T any](group, name, allowedValues string, dst *T, decode func(json.RawMessage) (T, error), encode func(T) any) attribute {
	return attribute{
		group: group, name: name, allowedValues: allowedValues,
		decode: func(raw json.RawMessage) error {
			value, err := decode(raw)
			if err == nil {
				*dst = value
			}
			return err
		},
		encode: func() any {
			if encode == nil {
				return *dst
			}
			return encode(*dst)
		},
	}
}

func boolAttr(group, name string, dst *bool) attribute {
	return newAttribute(group, name, "`true`, `false`", dst, amjson.Bool, nil)
}

// negatedBoolAttr defines a boolean setting whose opposite is stored in *dst.
func negatedBoolAttr(group, name string, dst *bool) attribute {
	decode := func(raw json.RawMessage) (bool, error) {
		b, err := amjson.Bool(raw)
		return !b, err
	}
	return newAttribute(group, name, "`true`, `false`", dst, decode, func(b bool) any { return !b })
}

// choice is one option of an enumerated setting: its case-insensitive name and its Go value.
type choice[T any] struct {
	name  string
	value T
}

// enumAttr defines a setting that must be the name of one of options, ignoring case. It stores the
// option's value in *dst.
func enumAttr[T comparable](group, name string, dst *T, options ...choice[T]) attribute {
	names := make([]string, len(options))
	for i, c := range options {
		names[i] = c.name
	}
	decode := func(raw json.RawMessage) (zero T, err error) {
		s, err := amjson.String(raw)
		if err != nil {
			return zero, err
		}
		for _, c := range options {
			if strings.EqualFold(c.name, s) {
				return c.value, nil
			}
		}
		return zero, fmt.Errorf("%.80q is not one of %s", s, strings.Join(names, ", "))
	}
	a := newAttribute(group, name, "", dst, decode, func(current T) any {
		for _, c := range options {
			if c.value == current {
				return c.name
			}
		}
		return nil
	})
	return a.withChoices(names)
}

// intAttr defines an integer setting that must be at least low.
func intAttr(group, name string, dst *int, low int64) attribute {
	a := intRangeAttr(group, name, dst, low, math.MaxInt32)
	a.allowedValues = fmt.Sprintf("integer, at least %d", low)
	return a
}

// intRangeAttr defines an integer setting that must be from low to high, inclusive.
func intRangeAttr(group, name string, dst *int, low, high int64) attribute {
	decode := func(raw json.RawMessage) (int, error) {
		n, err := amjson.Int(raw, low, high)
		return int(n), err
	}
	return newAttribute(group, name, fmt.Sprintf("integer, %d to %d", low, high), dst, decode, nil)
}

// encodeIntAsString changes the integer attribute a so that *dst is shown as a JSON string, as AM
// does for some settings.
func encodeIntAsString(a attribute, dst *int) attribute {
	a.encode = func() any { return strconv.Itoa(*dst) }
	return a
}

// durationAttr defines a duration setting that is written as a number of units (seconds or
// minutes), which must be at least low.
func durationAttr(group, name string, dst *time.Duration, unit time.Duration, low int64) attribute {
	units := "seconds"
	if unit == time.Minute {
		units = "minutes"
	}
	decode := func(raw json.RawMessage) (time.Duration, error) {
		n, err := amjson.DurationUnits(raw, low)
		return amjson.Duration(n, unit), err
	}
	a := newAttribute(group, name, fmt.Sprintf("%s, at least %d", units, low), dst, decode, func(d time.Duration) any { return amjson.CountUnits(d, unit) })
	a.unit = unit
	return a
}

// stringAttr defines a string setting that is validated by check and stored in *dst.
func stringAttr(group, name string, dst *string, allowedValues string, check func(string) error) attribute {
	return newAttribute(group, name, allowedValues, dst, func(raw json.RawMessage) (string, error) {
		s, err := amjson.String(raw)
		if err == nil {
			err = check(s)
		}
		return s, err
	}, nil)
}

// decodeStringList decodes a JSON list of strings and validates each one with check, which may be
// nil.
func decodeStringList(raw json.RawMessage, check func(string) error) ([]string, error) {
	items, err := amjson.Strings(raw)
	for _, s := range items {
		if err == nil && check != nil {
			err = check(s)
		}
	}
	return items, err
}

// stringListAttr defines a setting that is a list of strings. check, if not nil, validates each
// entry.
func stringListAttr(group, name string, dst *[]string, check func(string) error) attribute {
	decode := func(raw json.RawMessage) ([]string, error) { return decodeStringList(raw, check) }
	a := newAttribute(group, name, "list of strings", dst, decode, func(items []string) any { return append([]string{}, items...) })
	a.isList = true
	return a
}

// groupListAttr is like stringListAttr, for the names of user groups.
func groupListAttr(group, name string, dst *[]string, check func(string) error) attribute {
	a := stringListAttr(group, name, dst, check)
	a.allowedValues = GroupNames
	return a
}

// journeyNameAttr defines a setting that holds a journey name, stored in *dst. The value "[Empty]",
// which AM writes for an unset option, leaves *dst unchanged.
func journeyNameAttr(group, name string, dst *string) attribute {
	return newAttribute(group, name, JourneyName, dst, func(raw json.RawMessage) (string, error) {
		s, err := amjson.String(raw)
		switch {
		case err == nil && s == "":
			return "", errors.New("a journey name is required")
		case s == realm.Unset:
			return *dst, nil
		}
		return s, err
	}, nil)
}

// firstURLAttr defines a setting that is a list of URLs of which only the first is used, as in AM.
// An empty list selects fallback.
func firstURLAttr(group, name string, dst *string, fallback string) attribute {
	decode := func(raw json.RawMessage) (string, error) {
		items, err := decodeStringList(raw, realm.CheckURL)
		items = slices.DeleteFunc(items, func(s string) bool { return s == "" })
		return append(items, fallback)[0], err
	}
	return newAttribute(group, name, FirstURL, dst, decode, func(url string) any {
		if url == "" {
			return []string{}
		}
		return []string{url}
	})
}

// profileModeAttr defines the setting for whether a user needs a stored profile to log in, and
// stores the answer in *required. Of AM's four values, only "false" (do not create profiles)
// requires one; "ignore", "true" and "createAlias" do not.
func profileModeAttr(group, name string, required *bool) attribute {
	modes := []string{"false", "ignore", "true", "createAlias"}
	decode := func(raw json.RawMessage) (bool, error) {
		mode, err := amjson.String(raw)
		if err == nil && !slices.Contains(modes, mode) {
			err = fmt.Errorf("%.40q is not one of %s", mode, strings.Join(modes, ", "))
		}
		return mode == "false", err
	}
	return newAttribute(group, name, "", required, decode, func(required bool) any {
		if required {
			return "false"
		}
		return "ignore"
	}).withChoices(modes)
}

// replicasAttr defines the setting for how many members hold a copy of each login: 1, 3 or 5. JSON
// null, stored as zero in *dst, selects the number in the process configuration.
func replicasAttr(group, name string, dst *int) attribute {
	decode := func(raw json.RawMessage) (int, error) {
		n, err := amjson.Int(raw, math.MinInt32, math.MaxInt32)
		if err == nil && !slices.Contains(realm.ReplicaCounts(), int(n)) {
			err = fmt.Errorf("%d is not one of 1, 3, 5", n)
		}
		return int(n), err
	}
	return newAttribute(group, name, "`1`, `3`, `5` or `null`", dst, decode, func(n int) any {
		if n == 0 {
			return nil
		}
		return n
	})
}
