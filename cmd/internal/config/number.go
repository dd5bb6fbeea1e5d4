package config

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// parseInt parses an integer in any common notation: 250000, 250_000, 0x10, or the 2.5e+05 that
// template engines produce for large numbers. It rejects ambiguous input such as 20.000.
func parseInt(s string) (int64, error) {
	s = strings.TrimSpace(s)
	switch {
	case hasThousandsSeparators(s):
		digits := strings.NewReplacer(".", "", ",", "").Replace(s)
		return 0, fmt.Errorf("%q is ambiguous: write %s, or the number that you mean without separators", s, digits)
	case isFloatNotation(s):
		if n, ok := new(big.Rat).SetString(s); ok && n.IsInt() && n.Num().IsInt64() {
			return n.Num().Int64(), nil
		}
	case hasBasePrefix(s):
		if n, err := strconv.ParseInt(s, 0, 64); err == nil {
			return n, nil
		}
	default:
		if n, err := strconv.ParseInt(strings.ReplaceAll(s, "_", ""), 10, 64); err == nil {
			return n, nil
		}
	}
	return 0, fmt.Errorf("%q is not a whole number", s)
}

// hasThousandsSeparators reports whether s looks like 20.000 or 1,250,000. Such input is ambiguous,
// because it could also be a decimal fraction or a list.
func hasThousandsSeparators(s string) bool {
	return regexp.MustCompile(`^[-+]?[0-9]{1,3}([.,][0-9]{3})+$`).MatchString(s)
}

// isFloatNotation reports whether s looks like 1e+06 or 20.0, which is how tools without an integer
// type write integers.
func isFloatNotation(s string) bool {
	return regexp.MustCompile(`^[-+]?[0-9]+(\.0|(\.[0-9]+)?[eE]\+?[0-9]{1,2})$`).MatchString(s)
}

func hasBasePrefix(s string) bool {
	return regexp.MustCompile(`^[-+]?0[xXoObB]`).MatchString(s)
}

// isAmbiguousOctal reports whether s is a nonzero number with a leading zero. YAML 1.1 reads such a
// number as octal, and YAML 1.2 as decimal.
func isAmbiguousOctal(s string) bool {
	return regexp.MustCompile(`^[-+]?_*0[0-9_]*[1-9]`).MatchString(s)
}

// Size is a number of bytes. Its text form is an integer with an optional unit: KiB, MiB or GiB.
type Size int64

// String formats the size with the largest unit that divides it evenly, such as "256KiB".
func (s Size) String() string {
	for _, u := range sizeUnits() {
		if s != 0 && int64(s)%u.bytes == 0 {
			return strconv.FormatInt(int64(s)/u.bytes, 10) + u.name
		}
	}
	return strconv.FormatInt(int64(s), 10)
}

// MarshalText implements encoding.TextMarshaler, using the format of String.
func (s Size) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses a size such as "4096", "256KiB" or "8 MiB".
func (s *Size) UnmarshalText(text []byte) error {
	number, unit := strings.TrimSpace(string(text)), int64(1)
	for _, u := range sizeUnits() {
		if rest, ok := strings.CutSuffix(number, u.name); ok {
			number, unit = strings.TrimSpace(rest), u.bytes
			break
		}
	}
	n, err := parseInt(number)
	if hasThousandsSeparators(number) {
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
