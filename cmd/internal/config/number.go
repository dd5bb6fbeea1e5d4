package config

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// whole reads a whole number as people and programs write it: 250000, 250_000,
// 0x10, and the 2.5e+05 that templates make of large numbers. It refuses a text
// that two readers would take for two numbers.
func whole(text string) (int64, error) {
	text = strings.TrimSpace(text)
	switch {
	case grouped(text):
		plain := strings.NewReplacer(".", "", ",", "").Replace(text)
		return 0, fmt.Errorf("%q is ambiguous: write %s, or the number that you mean without separators", text, plain)
	case scientific(text):
		if n, ok := new(big.Rat).SetString(text); ok && n.IsInt() && n.Num().IsInt64() {
			return n.Num().Int64(), nil
		}
	case prefixed(text):
		if n, err := strconv.ParseInt(text, 0, 64); err == nil {
			return n, nil
		}
	default:
		if n, err := strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 10, 64); err == nil {
			return n, nil
		}
	}
	return 0, fmt.Errorf("%q is not a whole number", text)
}

// grouped recognises 20.000 and 1,250,000: thousands to some, a fraction or a
// list to others.
func grouped(text string) bool {
	return regexp.MustCompile(`^[-+]?[0-9]{1,3}([.,][0-9]{3})+$`).MatchString(text)
}

// scientific recognises 1e+06, and 20.0 of programs that know no whole numbers.
func scientific(text string) bool {
	return regexp.MustCompile(`^[-+]?[0-9]+(\.0|(\.[0-9]+)?[eE]\+?[0-9]{1,2})$`).MatchString(text)
}

func prefixed(text string) bool {
	return regexp.MustCompile(`^[-+]?0[xXoObB]`).MatchString(text)
}

// octal recognises a number that is another in YAML 1.1 than in YAML 1.2, whose
// leading zero means nothing.
func octal(text string) bool {
	return regexp.MustCompile(`^[-+]?_*0[0-9_]*[1-9]`).MatchString(text)
}

// Size is a number of bytes. It is written as a whole number, alone or with
// one of the units KiB, MiB and GiB.
type Size int64

// String writes the size with the largest unit that divides it.
func (s Size) String() string {
	for _, u := range sizeUnits() {
		if s != 0 && int64(s)%u.bytes == 0 {
			return strconv.FormatInt(int64(s)/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(int64(s), 10)
}

// MarshalText is String.
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads what String writes, with spaces before the unit allowed.
func (s *Size) UnmarshalText(text []byte) error {
	number, unit := strings.TrimSpace(string(text)), int64(1)
	for _, u := range sizeUnits() {
		if rest, ok := strings.CutSuffix(number, u.name); ok {
			number, unit = strings.TrimSpace(rest), u.bytes
			break
		}
	}
	n, err := whole(number)
	if grouped(number) {
		return err
	}
	if err != nil || n < 0 || n > math.MaxInt64/unit {
		return fmt.Errorf("%q is not a size: use a whole number of bytes, KiB, MiB or GiB", text)
	}
	*s = Size(n * unit)
	return nil
}

type sizeUnit struct {
	name  string
	bytes int64
}

func sizeUnits() []sizeUnit {
	return []sizeUnit{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}}
}
