package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/cmd/internal/secret"
	"sojourn/internal/textfile"
)

const envPrefix = "SOJOURN_"

// MaxFileBytes is the maximum size of a configuration file.
const MaxFileBytes = 1 << 20

// Sources holds the inputs of Load: the configuration layers that override the defaults.
type Sources struct {
	// Dev is true if --dev was given. Loading then starts from defaults for development, which the
	// configuration file, environment variables and flags can override.
	Dev bool
	// File is the content of the YAML configuration file, or nil if there is none. FileName is its
	// name in error messages.
	File     []byte
	FileName string
	// Env is the environment in the form of os.Environ. An empty variable counts as unset.
	Env []string
	// EnvIgnored lists SOJOURN_ variables that the caller uses for other purposes, so that Load
	// does not report them as unknown.
	EnvIgnored []string
	// Flags maps configuration keys to values from the command line, such as "http.addr" to
	// "127.0.0.1:0". FlagName returns the flag that set a key, which is reported as the value's
	// origin. If FlagName is nil, the origin is "--set KEY".
	Flags    map[string]string
	FlagName func(key string) string
}

// Problem describes one error in a configuration.
type Problem struct {
	Key string `json:"key,omitempty"` // such as "http.addr"; empty if the problem concerns no known key
	// Origin is where the value was set: a file and line, an environment variable or a flag.
	Origin  string `json:"origin,omitempty"`
	Message string `json:"message"`
}

// isConsequenceOf reports whether p may only be a side effect of an earlier problem, because the
// earlier problem concerns the same key or a key nested in it.
func (p Problem) isConsequenceOf(earlier Problem) bool {
	return p.Key != "" && (earlier.Key == p.Key || strings.HasPrefix(earlier.Key, p.Key+"."))
}

// String formats the problem as "origin: key: message".
func (p Problem) String() string {
	var parts []string
	for _, part := range []string{p.Origin, p.Key, p.Message} {
		if part != "" && (part != p.Key || !strings.HasSuffix(p.Origin, " "+p.Key)) {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}

// InvalidError lists all problems of a configuration. Its message has one problem per line.
type InvalidError struct{ Problems []Problem }

func (e *InvalidError) Error() string {
	lines := make([]string, len(e.Problems))
	for i, p := range e.Problems {
		lines[i] = p.String()
	}
	return strings.Join(lines, "\n")
}

// Loaded is a configuration together with the origin of each value.
type Loaded struct {
	Config      Config
	origins     map[string]string // origin by key; keys that have their default value are absent
	nullOrigins map[string]string // origin by key, for keys that appear in the file without a value
	problems    []Problem         // unknown keys and unparsable values that Load found
	unparsable  bool              // the file is too large or is not valid YAML, so its values are unknown
}

// Load merges the configuration layers in s over the defaults. It reports all unknown keys and
// unparsable values together in an *InvalidError. Load does not validate the values: call Check on
// the result, which is usable even if Load returns an error.
func Load(s Sources) (Loaded, error) {
	l := Loaded{Config: Default(), origins: map[string]string{}, nullOrigins: map[string]string{}}
	fields := listFields()
	if s.Dev {
		l.applyDev(fields)
	}
	l.problems = slices.Concat(l.applyFile(s, fields), l.applyEnv(s, fields), l.applyFlags(s, fields))
	for _, word := range []*string{&l.Config.Cookie.SameSite, &l.Config.Log.Level, &l.Config.Log.Format} {
		*word = strings.ToLower(strings.TrimSpace(*word)) // accept spellings such as None and INFO
	}
	l.Config.Cookie.isSecureSet = l.origins[cookieSecureKey] != l.nullOrigins[cookieSecureKey]
	if !l.Config.Cookie.isSecureSet && l.Config.HTTP.UsesHTTPS() {
		l.Config.Cookie.Secure, l.origins[cookieSecureKey] = true, "https"
	}
	return l, newInvalidError(l.problems)
}

// cookieSecureKey is the only configuration key whose default depends on other keys.
const cookieSecureKey = "cookie.secure"

// Check returns an *InvalidError with all problems that Load, Validate and the additional
// validators find, each with its origin. A key that already has a problem is not reported again by
// later validators. If the file could not be parsed, Check reports only the problems that Load
// found.
func (l Loaded) Check(validators ...func(Config) []Problem) error {
	problems := slices.Clone(l.problems)
	if l.unparsable {
		return newInvalidError(problems)
	}
	for _, validate := range append([]func(Config) []Problem{Config.findProblems}, validators...) {
		found := validate(l.Config)
		found = slices.DeleteFunc(found, func(p Problem) bool { return slices.ContainsFunc(problems, p.isConsequenceOf) })
		for i := range found {
			found[i].Origin = l.Origin(found[i].Key)
		}
		problems = append(problems, found...)
	}
	return newInvalidError(problems)
}

// Origin returns where the value of key was set: "default", "--dev", a file and line, an
// environment variable or a flag.
func (l Loaded) Origin(key string) string {
	for {
		if origin, ok := l.origins[key]; ok {
			return origin
		}
		cut := strings.LastIndexByte(key, '.')
		if cut < 0 {
			return "default"
		}
		key = key[:cut]
	}
}

// applyDev applies the defaults of development mode, and records "--dev" as the origin of each
// value that they change.
func (l *Loaded) applyDev(fields []field) {
	defaults := Default()
	applyDevDefaults(&l.Config)
	for _, f := range fields {
		if f.formatValue(&defaults) != f.formatValue(&l.Config) {
			l.origins[f.key] = "--dev"
		}
	}
}

// applyEnv overrides the configuration with the SOJOURN_ environment variables in s.Env. It returns
// a problem for each unknown variable or invalid value.
func (l *Loaded) applyEnv(s Sources, fields []field) []Problem {
	byName := make(map[string]field, len(fields))
	for _, f := range fields {
		if f.layer != "flag" {
			byName[f.envVar()] = f
		}
	}
	var problems []Problem
	for _, line := range slices.Sorted(slices.Values(s.Env)) {
		name, value, _ := strings.Cut(line, "=")
		if value == "" || !strings.HasPrefix(name, envPrefix) || slices.Contains(s.EnvIgnored, name) || isKubernetesServiceVar(name, value) {
			continue
		}
		f, known := byName[name]
		if !known {
			problems = append(problems, Problem{Origin: name, Message: "unknown environment variable" + suggestVariable(name, byName)})
			continue
		}
		if _, isSecret := f.pointerIn(&l.Config).(*secret.Text); !isSecret && isQuoted(value) {
			problems = append(problems, Problem{Key: f.key, Origin: name, Message: value + " includes quotes, which some env file readers do not strip: remove them"})
			continue
		}
		if err := parseInto(f.pointerIn(&l.Config), value); err != nil {
			problems = append(problems, Problem{Key: f.key, Origin: name, Message: err.Error()})
		}
		l.origins[f.key] = name
	}
	return problems
}

// isQuoted reports whether s is enclosed in single or double quotes, as values in shell env files
// often are.
func isQuoted(s string) bool {
	s = strings.TrimSpace(s)
	return len(s) > 1 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}

// isKubernetesServiceVar reports whether an environment variable is one that Kubernetes generates
// for a service whose name starts with "sojourn", and therefore not a setting. For a service
// sojourn-mail, these include SOJOURN_MAIL_SERVICE_HOST, SOJOURN_MAIL_SERVICE_PORT,
// SOJOURN_MAIL_PORT_25_TCP and SOJOURN_MAIL_PORT. A name that ends in _PORT can also be a setting,
// so it matches only if its value is a URL.
func isKubernetesServiceVar(name, value string) bool {
	rest := strings.TrimPrefix(name, envPrefix)
	if rest == "PORT" || strings.HasPrefix(rest, "PORT_") || strings.HasPrefix(rest, "SERVICE_") {
		return true
	}
	if strings.HasSuffix(rest, "_PORT") && regexp.MustCompile(`^(tcp|udp|sctp)://`).MatchString(value) {
		return true
	}
	return regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`).MatchString(rest)
}

// applyFlags overrides the configuration with the command-line values in s.Flags. It returns a
// problem for each unknown key or invalid value.
func (l *Loaded) applyFlags(s Sources, fields []field) []Problem {
	byKey := make(map[string]field, len(fields))
	for _, f := range fields {
		if f.layer == "" {
			byKey[f.key] = f
		}
	}
	var problems []Problem
	for _, key := range slices.Sorted(maps.Keys(s.Flags)) {
		origin := "--set " + key
		if s.FlagName != nil {
			origin = s.FlagName(key)
		}
		f, known := byKey[key]
		if !known {
			problems = append(problems, Problem{Origin: origin, Message: "unknown key" + suggestKey(key, byKey)})
			continue
		}
		if err := parseInto(f.pointerIn(&l.Config), s.Flags[key]); err != nil {
			problems = append(problems, Problem{Key: key, Origin: origin, Message: err.Error()})
		}
		l.origins[key] = origin
	}
	return problems
}

// applyFile overrides the configuration with the YAML file in s.File, if there is one. It returns
// the syntax errors, unknown keys and invalid values as problems.
func (l *Loaded) applyFile(s Sources, fields []field) []Problem {
	if s.File == nil {
		return nil
	}
	if len(s.File) > MaxFileBytes {
		l.unparsable = true
		return []Problem{{Origin: s.FileName, Message: fmt.Sprintf("the file is larger than %s: check that it is the configuration file", Size(MaxFileBytes))}}
	}
	doc, err := textfile.ParseYAML(s.File)
	if yamlErr, ok := errors.AsType[*textfile.YAMLError](err); ok {
		l.unparsable = true
		return []Problem{{Origin: formatFileLine(s.FileName, yamlErr.Line), Message: yamlErr.Message}}
	}
	if doc == nil { // the file is empty or contains only comments
		return nil
	}
	w := fileDecoder{file: s.FileName, config: &l.Config, fields: map[string]field{}, origins: l.origins, nullOrigins: l.nullOrigins}
	for _, f := range fields {
		if f.layer == "" {
			w.fields[f.key] = f
		}
	}
	w.decodeMapping(doc, "")
	return w.problems
}

// formatFileLine returns "file:line", or only the file name if line is 0.
func formatFileLine(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// newInvalidError returns an *InvalidError with the problems, or nil if there are none.
func newInvalidError(problems []Problem) error {
	if len(problems) == 0 {
		return nil
	}
	return &InvalidError{problems}
}
