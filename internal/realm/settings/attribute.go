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

// attribute is one value of a settings document: where it stands, how it is read
// into settings and shown, and what the reference says of it.
type attribute struct {
	group, name string // group is empty for an attribute at the top
	read        func(json.RawMessage) error
	show        func() any
	// values says what may be written, about what it does, or why it does
	// nothing when none is set.
	values, about string
	none          bool
	// list attributes are lists of texts; a single text is a list with one.
	list bool
	// secret attributes are stored, but shown as null.
	secret bool
	// wide attributes are those of the whole deployment in AM. A realm may have
	// its own all the same, and then its document shows them.
	wide bool
	// unknown names what stands in a value and means nothing; nil: all does.
	unknown func(json.RawMessage) []string
	// process attributes have their default from the process configuration.
	process bool
	// unit is what the number of a duration counts; zero for other attributes.
	unit time.Duration
}

func (a attribute) path() string {
	if a.group == "" {
		return a.name
	}
	return a.group + "." + a.name
}

func (a attribute) does(about string) attribute {
	a.about = about
	return a
}

// idle says why an attribute that is judged does nothing.
func (a attribute) idle(why string) attribute {
	a.about, a.none = why, true
	return a
}

// none is an attribute that is kept and shown, and does nothing here.
func none(group, name string, preset any, why string) attribute {
	return attribute{
		group: group, name: name, none: true, values: AnyValue, about: why,
		read: func(json.RawMessage) error { return nil },
		show: func() any { return preset },
	}
}

// hidden is none, and never shown.
func hidden(group, name, why string) attribute {
	a := none(group, name, nil, why)
	a.secret, a.values = true, "secret"
	return a
}

// wide marks attributes as those of the whole deployment.
func wide(all ...attribute) []attribute {
	for i := range all {
		all[i].wide = true
	}
	return all
}

// ofProcess marks attributes whose default is the process configuration's.
func ofProcess(all ...attribute) []attribute {
	for i := range all {
		all[i].process = true
	}
	return all
}

// value is an attribute that read makes a value of, which show writes again; nil for
// one that is written as it is.
func value[T any](group, name, values string, to *T, read func(json.RawMessage) (T, error), show func(T) any) attribute {
	return attribute{
		group: group, name: name, values: values,
		read: func(raw json.RawMessage) error {
			value, err := read(raw)
			if err == nil {
				*to = value
			}
			return err
		},
		show: func() any {
			if show == nil {
				return *to
			}
			return show(*to)
		},
	}
}

func flag(group, name string, to *bool) attribute {
	return value(group, name, "`true`, `false`", to, amjson.Flag, nil)
}

func not(group, name string, to *bool) attribute {
	read := func(raw json.RawMessage) (bool, error) {
		flag, err := amjson.Flag(raw)
		return !flag, err
	}
	return value(group, name, "`true`, `false`", to, read, func(flag bool) any { return !flag })
}

// choice is one of some texts, in any case, each of which stands for a value.
type choice[T any] struct {
	text  string
	value T
}

func choices[T comparable](group, name string, to *T, all ...choice[T]) attribute {
	names := make([]string, len(all))
	for i, c := range all {
		names[i] = c.text
	}
	read := func(raw json.RawMessage) (none T, err error) {
		text, err := amjson.Text(raw)
		if err != nil {
			return none, err
		}
		for _, c := range all {
			if strings.EqualFold(c.text, text) {
				return c.value, nil
			}
		}
		return none, fmt.Errorf("%.80q is not one of %s", text, strings.Join(names, ", "))
	}
	return value(group, name, "`"+strings.Join(names, "`, `")+"`", to, read, func(now T) any {
		for _, c := range all {
			if c.value == now {
				return c.text
			}
		}
		return nil
	})
}

func whole(group, name string, to *int, low int64) attribute {
	a := between(group, name, to, low, math.MaxInt32)
	a.values = fmt.Sprintf("integer, at least %d", low)
	return a
}

func between(group, name string, to *int, low, high int64) attribute {
	read := func(raw json.RawMessage) (int, error) {
		n, err := amjson.Whole(raw, low, high)
		return int(n), err
	}
	return value(group, name, fmt.Sprintf("integer, %d to %d", low, high), to, read, nil)
}

// digits is a number that AM shows as a text.
func digits(a attribute, to *int) attribute {
	a.show = func() any { return strconv.Itoa(*to) }
	return a
}

// count is a duration as a number of units.
func count(group, name string, to *time.Duration, unit time.Duration, low int64) attribute {
	units := "seconds"
	if unit == time.Minute {
		units = "minutes"
	}
	read := func(raw json.RawMessage) (time.Duration, error) {
		n, err := amjson.Units(raw, low)
		return amjson.Duration(n, unit), err
	}
	a := value(group, name, fmt.Sprintf("%s, at least %d", units, low), to, read, func(d time.Duration) any { return amjson.Count(d, unit) })
	a.unit = unit
	return a
}

func text(group, name string, to *string, values string, check func(string) error) attribute {
	return value(group, name, values, to, func(raw json.RawMessage) (string, error) {
		text, err := amjson.Text(raw)
		if err == nil {
			err = check(text)
		}
		return text, err
	}, nil)
}

func list(raw json.RawMessage, check func(string) error) ([]string, error) {
	texts, err := amjson.Texts(raw)
	for _, text := range texts {
		if err == nil && check != nil {
			err = check(text)
		}
	}
	return texts, err
}

func texts(group, name string, to *[]string, check func(string) error) attribute {
	read := func(raw json.RawMessage) ([]string, error) { return list(raw, check) }
	a := value(group, name, "list of strings", to, read, func(texts []string) any { return append([]string{}, texts...) })
	a.list = true
	return a
}

func treeName(group, name string, to *string) attribute {
	return value(group, name, "journey name", to, func(raw json.RawMessage) (string, error) {
		text, err := amjson.Text(raw)
		switch {
		case err == nil && text == "":
			return "", errors.New("a journey name is required")
		case text == realm.Unset:
			return *to, nil
		}
		return text, err
	}, nil)
}

// oneURL is a list of URLs of which the first counts, as for AM; an empty list
// means the URL given.
func oneURL(group, name string, to *string, empty string) attribute {
	read := func(raw json.RawMessage) (string, error) {
		texts, err := list(raw, realm.CheckURL)
		texts = slices.DeleteFunc(texts, func(text string) bool { return text == "" })
		return append(texts, empty)[0], err
	}
	return value(group, name, "list of URLs (only the first is used)", to, read, func(url string) any {
		if url == "" {
			return []string{}
		}
		return []string{url}
	})
}

// profile is AM's user profile mode: "false" (the profile must be there),
// "ignore", and two modes that create profiles, where none is refused either.
func profile(group, name string, required *bool) attribute {
	read := func(raw json.RawMessage) (bool, error) {
		mode, err := amjson.Text(raw)
		if err == nil && !slices.Contains([]string{"false", "ignore", "true", "createAlias"}, mode) {
			err = fmt.Errorf("%.40q is not one of false, ignore, true, createAlias", mode)
		}
		return mode == "false", err
	}
	return value(group, name, "`false`, `ignore`, `true`, `createAlias`", required, read, func(required bool) any {
		if required {
			return "false"
		}
		return "ignore"
	})
}

// replicas is how many members hold a journey; null leaves it to the process.
func replicas(group, name string, to *int) attribute {
	read := func(raw json.RawMessage) (int, error) {
		n, err := amjson.Whole(raw, math.MinInt32, math.MaxInt32)
		if err == nil && !slices.Contains(realm.ReplicaCounts(), int(n)) {
			err = fmt.Errorf("%d is not one of 1, 3, 5", n)
		}
		return int(n), err
	}
	return value(group, name, "`1`, `3`, `5` or `null`", to, read, func(n int) any {
		if n == 0 {
			return nil
		}
		return n
	})
}
