package config

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// A number has the same value in the file, in an environment variable and in a flag, or is rejected in all three.
func TestNumbers(t *testing.T) {
	for text, want := range map[string]int{
		"20": 20, "250000": 250000, "250_000": 250000, "1e3": 1000, "2.5e+05": 250000, "20.0": 20, "0x10": 16, "0o17": 15, " 7 ": 7, "3\r": 3,
		"20.000": 0, "1,250,000": 0, "20.5": 0, "1.5": 0, "2.55e1": 0, "1:30": 0, "": 0, "many": 0, "1e99": 0, "9223372036854775808": 0,
	} {
		for layer, s := range map[string]Sources{
			"file": {File: fmt.Appendf(nil, "limits:\n  journeys: %q\n", text)}, "variable": {Env: []string{"SOJOURN_LIMITS_JOURNEYS=" + text}},
			"flag": {Flags: map[string]string{"limits.journeys": text}},
		} {
			if text == "" && layer == "variable" {
				continue // an empty variable counts as unset
			}
			l, err := Load(s)
			if want == 0 && err == nil || want != 0 && (err != nil || l.Config.Limits.Journeys != want) {
				t.Errorf("%q in a %s is %d, %v; want %d", text, layer, l.Config.Limits.Journeys, err, want)
			}
		}
	}
}

// Load handles values that YAML interprets differently from what the author meant.
func TestYAMLSurprises(t *testing.T) {
	for name, tc := range map[string]struct {
		file string
		want string // the setting's value, or part of the error
	}{
		"octal":                      {"limits: {journeys: 0250}", "octal in YAML 1.1"},
		"yes":                        {"cookie: {secure: yes}", "true"},
		"Off":                        {"cookie: {httpOnly: Off}", "false"},
		"a text that is no boolean":  {"name: no", "no"},
		"a version that is no float": {"name: 1.10", "1.10"},
		"a time":                     {"name: 12:30:45", "12:30:45"},
		"a day":                      {"name: 2027-01-31", "2027-01-31"},
		"null":                       {"log: {level: ~}", "info"},
		"an alias of a value":        {"data: &d /x\nname: *d", "/x"},
		"one of a list":              {"http: {origins: https://a}", "https://a"},
		"texts of a list":            {"http: {origins: [https://a, ~, https://b]}", "https://a,https://b"},
		"a list for one":             {"name: [a, b]", "name: expected a single value"},
		"keys for one":               {"name: {a: b}", "name: expected a value, not a mapping"},
		"keys in a list":             {"http: {origins: [a: b]}", "a list of strings"},
		"a duration without unit":    {"limits: {readTime: 30}", "write 30s for seconds"},
		"a duration with a space":    {"limits: {readTime: 1m 30s}", "1m30s"},
		"tabs":                       {"limits:\n\tjourneys: 1", "indent YAML with spaces"},
		"Windows' line ends":         {"name: a\r\ndata: b\r\n", "a"},
		"a merge":                    {"http: &a {addr: x}\ncookie:\n  <<: *a", `unknown key "<<"`},
	} {
		l, err := Load(Sources{File: []byte(tc.file), FileName: "f.yaml"})
		said := ""
		if err != nil {
			said = err.Error()
		} else {
			for _, v := range l.Values() {
				if strings.HasPrefix(v.Origin, "f.yaml") {
					said += v.Value + "\n"
				}
			}
		}
		if !strings.Contains("\n"+said, "\n"+tc.want+"\n") && (err == nil || !strings.Contains(said, tc.want)) {
			t.Errorf("%s: %q, want %q", name, said, tc.want)
		}
	}
}

// If the file is not valid YAML, Check reports only the syntax error, because it cannot know which keys are
// missing.
func TestInvalidYAMLReportsOnlySyntaxError(t *testing.T) {
	l, _ := Load(Sources{File: []byte("data: /d\nhttp:\n  addr: x\n path: /am\n"), FileName: "f.yaml"})
	err := l.Check()
	if err == nil || !strings.HasPrefix(err.Error(), "f.yaml:3: ") || strings.Contains(err.Error(), "\n") {
		t.Errorf("got %v, want only the syntax error in line 3", err)
	}
}

// Check reports all problems at once, and omits those that only result from another problem.
func TestCheckReportsAllProblemsAtOnce(t *testing.T) {
	l, _ := Load(Sources{
		File:     []byte("data: /d\nsecretFile: s\nhttp: {adr: x}\nlimits: {journeys: 1.000, requests: 1}\nldap: [{realm: x, servers: [ldaps://a], baseDN: dc=x}]\n"),
		FileName: "f.yaml", Env: []string{"SOJOURN_LOG_LEVEL=loud"},
	})
	further := func(Config) []Problem {
		return []Problem{{Key: "ldap[0]", Message: "follows"}, {Key: "limits.journeys", Message: "follows"}, {Key: "http.tlsCert", Message: "no such file"}}
	}
	want := []string{
		`f.yaml:3: unknown key "adr"; did you mean http.addr?`,
		`f.yaml:4: limits.journeys: "1.000" is ambiguous: write 1000, or the number that you mean without separators`,
		`f.yaml:4: limits.requests: 1 is less than the minimum, 2`,
		`default: limits.reserved: reserving 512 of 1 requests leaves none for new logins: use less than limits.requests`,
		`SOJOURN_LOG_LEVEL: log.level: "loud" is not allowed: use one of debug, info, warn, error`,
		`f.yaml:5: ldap[0].realm: "x" is not a realm such as / or /alpha`,
		`default: http.tlsCert: no such file`,
	}
	if err := l.Check(further); err == nil || err.Error() != strings.Join(want, "\n") {
		t.Errorf("got\n%v\nwant\n%s", err, strings.Join(want, "\n"))
	}
}

// FuzzNumbers checks that parseInt agrees with the YAML library on the numbers that YAML 1.1 and 1.2 read alike.
// The library parses 1e3 as a float, so it is no oracle for integers that a float64 cannot represent exactly.
func FuzzNumbers(f *testing.F) {
	for _, text := range []string{"20", "20.000", "1e3", "0x1F", "1_000", "-5", "0250", "+_010", "72070000000001e3"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := parseInt(text)
		var theirs int64
		if err != nil || isAmbiguousOctal(text) || strings.TrimSpace(text) != text || isFloatNotation(text) && (n > 1<<53 || n < -1<<53) || yaml.Unmarshal([]byte(text), &theirs) != nil {
			return
		}
		if n != theirs {
			t.Errorf("%q is parsed as %d, but YAML reads %d", text, n, theirs)
		}
	})
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{"90s": 90 * time.Second, "1m 30s": 90 * time.Second, "0": 0} {
		var d time.Duration
		if err := parseInto(&d, text); err != nil || d != want {
			t.Errorf("%q is %s, %v", text, d, err)
		}
	}
}
