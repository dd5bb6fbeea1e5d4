package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/cmd/internal/secret"
	"sojourn/cmd/internal/textfile"
)

const envPrefix = "SOJOURN_"

// MaxFile bounds a configuration file, in bytes.
const MaxFile = 1 << 20

// Sources are the layers over the defaults.
type Sources struct {
	// Dev starts from what --dev wants.
	Dev bool
	// File is the YAML text, FileName how errors call it. Nil: no file.
	File     []byte
	FileName string
	// Env is the environment in the form of os.Environ. An empty variable counts
	// as one that is not there.
	Env []string
	// EnvIgnored are variables with our prefix that mean something else to
	// the caller.
	EnvIgnored []string
	// Flags sets fields by key: "http.addr" to "127.0.0.1:0". FlagName says
	// how the user wrote one, for the listing; nil: "--set KEY".
	Flags    map[string]string
	FlagName func(key string) string
}

// Fault is one thing wrong with a configuration.
type Fault struct {
	Key string `json:"key,omitempty"` // "http.addr", empty when no key can be named
	// Origin is where the value was set: a file's line, a variable, a flag.
	Origin  string `json:"origin,omitempty"`
	Message string `json:"message"`
}

// follows reports whether f may be there only because of an earlier fault, of the
// same value or of one inside it.
func (f Fault) follows(earlier Fault) bool {
	return f.Key != "" && (earlier.Key == f.Key || strings.HasPrefix(earlier.Key, f.Key+"."))
}

// String writes the fault as "origin: key: message".
func (f Fault) String() string {
	var parts []string
	for _, part := range []string{f.Origin, f.Key, f.Message} {
		if part != "" && (part != f.Key || !strings.HasSuffix(f.Origin, " "+f.Key)) {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}

// InvalidError has everything that is wrong; it prints one fault a line.
type InvalidError struct{ Faults []Fault }

func (e *InvalidError) Error() string {
	lines := make([]string, len(e.Faults))
	for i, f := range e.Faults {
		lines[i] = f.String()
	}
	return strings.Join(lines, "\n")
}

// Loaded is a configuration that knows where its values come from.
type Loaded struct {
	Config  Config
	origins map[string]string // key to origin; defaults are absent
	empty   map[string]string // the same, of keys that the file has without a value
	faults  []Fault           // of what could not be read
	unread  bool              // the file is no YAML: nobody knows what it says
}

// Load puts the layers over each other. All keys that are unknown and all
// values that cannot be read are reported together in an InvalidError; whether
// the values make sense is for Check to say, which can be asked in any case.
func Load(s Sources) (Loaded, error) {
	l := Loaded{Config: Default(), origins: map[string]string{}, empty: map[string]string{}}
	all := fields()
	if s.Dev {
		l.applyDev(all)
	}
	l.faults = slices.Concat(l.applyFile(s, all), l.applyEnv(s, all), l.applyFlags(s, all))
	for _, word := range []*string{&l.Config.Cookie.SameSite, &l.Config.Log.Level, &l.Config.Log.Format} {
		*word = strings.ToLower(strings.TrimSpace(*word)) // None and INFO, as browsers and other programs have them
	}
	if said := l.origins[secureKey]; said == l.empty[secureKey] && l.Config.HTTP.Encrypted() {
		l.Config.Cookie.Secure, l.origins[secureKey] = true, "https"
	}
	return l, join(l.faults)
}

// secureKey is the one setting whose default depends on others.
const secureKey = "cookie.secure"

// Check reports in one InvalidError what Load could not read, what Validate
// finds, and what judges say who look further than at the values. Each fault
// gets its origin. Of a value that was found at fault, nothing more is said, and of
// a file that cannot be read as YAML only that.
func (l Loaded) Check(judges ...func(Config) []Fault) error {
	faults := slices.Clone(l.faults)
	if l.unread {
		return join(faults)
	}
	for _, judge := range append([]func(Config) []Fault{Config.faults}, judges...) {
		found := judge(l.Config)
		found = slices.DeleteFunc(found, func(f Fault) bool { return slices.ContainsFunc(faults, f.follows) })
		for i := range found {
			found[i].Origin = l.Origin(found[i].Key)
		}
		faults = append(faults, found...)
	}
	return join(faults)
}

// Origin says where the value of key was set: "default", "--dev", a line of
// the file, a variable or a flag.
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

func (l *Loaded) applyDev(all []field) {
	plain := Default()
	dev(&l.Config)
	for _, f := range all {
		if f.text(&plain) != f.text(&l.Config) {
			l.origins[f.key] = "--dev"
		}
	}
}

func (l *Loaded) applyEnv(s Sources, all []field) []Fault {
	byName := make(map[string]field, len(all))
	for _, f := range all {
		if f.layer != "flag" {
			byName[f.env()] = f
		}
	}
	var faults []Fault
	for _, line := range slices.Sorted(slices.Values(s.Env)) {
		name, text, _ := strings.Cut(line, "=")
		if text == "" || !strings.HasPrefix(name, envPrefix) || slices.Contains(s.EnvIgnored, name) || kubernetes(name, text) {
			continue
		}
		f, known := byName[name]
		if !known {
			faults = append(faults, Fault{Origin: name, Message: "unknown environment variable" + suggestVariable(name, byName)})
			continue
		}
		if _, hidden := f.in(&l.Config).(*secret.Text); !hidden && quoted(text) {
			faults = append(faults, Fault{Key: f.key, Origin: name, Message: text + " includes quotes, which some env file readers do not strip: remove them"})
			continue
		}
		if err := assign(f.in(&l.Config), text); err != nil {
			faults = append(faults, Fault{Key: f.key, Origin: name, Message: err.Error()})
		}
		l.origins[f.key] = name
	}
	return faults
}

// quoted reports whether text stands in quotes, as in files that a shell reads.
func quoted(text string) bool {
	text = strings.TrimSpace(text)
	return len(text) > 1 && (text[0] == '"' || text[0] == '\'') && text[len(text)-1] == text[0]
}

// kubernetes recognises the variables that Kubernetes gives every container
// beside a service whose name begins with "sojourn"; they are not settings. For a
// service sojourn-mail they are SOJOURN_MAIL_SERVICE_HOST, _SERVICE_PORT and one
// more for each named port, _PORT with a URL, and _PORT_25_TCP with its parts.
// _PORT may be a setting's name, so its value decides.
func kubernetes(name, value string) bool {
	rest := strings.TrimPrefix(name, envPrefix)
	if rest == "PORT" || strings.HasPrefix(rest, "PORT_") || strings.HasPrefix(rest, "SERVICE_") {
		return true
	}
	if strings.HasSuffix(rest, "_PORT") && regexp.MustCompile(`^(tcp|udp|sctp)://`).MatchString(value) {
		return true
	}
	return regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$`).MatchString(rest)
}

func (l *Loaded) applyFlags(s Sources, all []field) []Fault {
	byKey := make(map[string]field, len(all))
	for _, f := range all {
		if f.layer == "" {
			byKey[f.key] = f
		}
	}
	var faults []Fault
	for _, key := range slices.Sorted(maps.Keys(s.Flags)) {
		origin := "--set " + key
		if s.FlagName != nil {
			origin = s.FlagName(key)
		}
		f, known := byKey[key]
		if !known {
			faults = append(faults, Fault{Origin: origin, Message: "unknown key" + suggestKey(key, byKey)})
			continue
		}
		if err := assign(f.in(&l.Config), s.Flags[key]); err != nil {
			faults = append(faults, Fault{Key: key, Origin: origin, Message: err.Error()})
		}
		l.origins[key] = origin
	}
	return faults
}

func (l *Loaded) applyFile(s Sources, all []field) []Fault {
	if s.File == nil {
		return nil
	}
	if len(s.File) > MaxFile {
		l.unread = true
		return []Fault{{Origin: s.FileName, Message: fmt.Sprintf("the file is larger than %s: check that it is the configuration file", Size(MaxFile))}}
	}
	doc, err := textfile.YAML(s.File)
	if unread, ok := errors.AsType[*textfile.YAMLError](err); ok {
		l.unread = true
		return []Fault{{Origin: at(s.FileName, unread.Line), Message: unread.Text}}
	}
	if doc == nil { // comments only
		return nil
	}
	w := walker{file: s.FileName, config: &l.Config, fields: map[string]field{}, origins: l.origins, empty: l.empty}
	for _, f := range all {
		if f.layer == "" {
			w.fields[f.key] = f
		}
	}
	w.mapping(doc, "")
	return w.faults
}

// at is a line of a file, or all of it.
func at(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

func join(faults []Fault) error {
	if len(faults) == 0 {
		return nil
	}
	return &InvalidError{faults}
}
