package chain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// MaxEntries limits the length of a chain, and with it the size of its journey.
const MaxEntries = 16

// Criterion decides how the result of a module affects its chain.
type Criterion string

// The criteria of JAAS. A login succeeds if a module has passed, and no required or requisite one has failed.
const (
	Requisite  Criterion = "REQUISITE"  // a failure ends the login at once
	Required   Criterion = "REQUIRED"   // a failure ends the login after the remaining modules
	Sufficient Criterion = "SUFFICIENT" // a pass ends the login, unless a required module has failed
	Optional   Criterion = "OPTIONAL"
)

// The options of an entry that have an effect.
const (
	optionKeep    = "iplanet-am-auth-store-shared-state-enabled"
	optionReuse   = "iplanet-am-auth-shared-state-enabled"
	optionPattern = "iplanet-am-auth-shared-state-behavior-pattern"
)

// Chain is an authentication chain. Its JSON is the body of a document of realm.KindAuthChain.
type Chain struct {
	Name               string   `json:"-"`
	Entries            []Entry  `json:"authChainConfiguration"`
	SuccessURLs        []string `json:"loginSuccessUrl"`
	FailureURLs        []string `json:"loginFailureUrl"`
	PostProcessClasses []string `json:"loginPostProcessClass"`
}

// Entry is one use of a module in a chain.
type Entry struct {
	Module    string            `json:"module"`
	Criterion Criterion         `json:"criteria"`
	Options   map[string]string `json:"options"`
}

// keepsCredentials reports whether later modules may reuse the name and password that this one prompts for.
func (e Entry) keepsCredentials() bool {
	value, isSet := e.Options[optionKeep]
	return !isSet || strings.EqualFold(value, "true")
}

func (e Entry) reusesCredentials() bool { return strings.EqualFold(e.Options[optionReuse], "true") }

// promptsAfterReuse reports whether the module prompts if the reused credentials are wrong, instead of failing.
func (e Entry) promptsAfterReuse() bool {
	return !strings.EqualFold(e.Options[optionPattern], "useFirstPass")
}

// Decode parses a chain as PingAM's REST API and exports have it. It does not look for the modules.
func Decode(name string, body []byte) (Chain, error) {
	c := Chain{Name: name, Entries: []Entry{}}
	if err := checkName(name); err != nil {
		return c, err
	}
	fields, err := amjson.Object(body)
	if err != nil {
		return c, &realm.SettingError{Attribute: "chain", Detail: err.Error()}
	}
	for _, list := range []struct {
		key    string
		values *[]string
	}{{"loginSuccessUrl", &c.SuccessURLs}, {"loginFailureUrl", &c.FailureURLs}, {"loginPostProcessClass", &c.PostProcessClasses}} {
		values, err := amjson.Strings(fields[list.key])
		if err != nil {
			return c, &realm.SettingError{Attribute: list.key, Detail: err.Error()}
		}
		*list.values = slices.DeleteFunc(append([]string{}, values...), func(value string) bool { return value == "" })
	}
	const key = "authChainConfiguration"
	var entries []json.RawMessage
	if !amjson.IsAbsent(fields[key]) && json.Unmarshal(fields[key], &entries) != nil || len(entries) > MaxEntries {
		return c, &realm.SettingError{Attribute: key, Detail: fmt.Sprintf("must be a list of at most %d modules", MaxEntries)}
	}
	for i, raw := range entries {
		entry, err := decodeEntry(raw)
		if err != nil {
			return c, &realm.SettingError{Attribute: key, Detail: fmt.Sprintf("entry %d: %v", i+1, err)}
		}
		c.Entries = append(c.Entries, entry)
	}
	return c, nil
}

func decodeEntry(raw json.RawMessage) (Entry, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return Entry{}, err
	}
	module, _ := amjson.String(fields["module"])      // checked below
	criterion, _ := amjson.String(fields["criteria"]) // checked below
	e := Entry{Module: module, Criterion: Criterion(strings.ToUpper(criterion)), Options: map[string]string{}}
	if checkName(module) != nil {
		return e, fmt.Errorf("module: %.80q is not the name of a module", module)
	}
	if !slices.Contains([]Criterion{Requisite, Required, Sufficient, Optional}, e.Criterion) {
		return e, fmt.Errorf("criteria: must be %s, %s, %s or %s", Requisite, Required, Sufficient, Optional)
	}
	options, err := amjson.Object(fields["options"])
	if err != nil {
		return e, fmt.Errorf("options: %w", err)
	}
	for name, value := range options {
		if e.Options[name], err = amjson.String(value); err != nil {
			return e, fmt.Errorf("options: %.80s: %w", name, err)
		}
	}
	return e, nil
}

// checkName checks the name of a chain or module. A slash would let it pass for one of the server's own journeys.
func checkName(name string) error {
	if tree.CheckName(modulePrefix+name) != nil || name == "" || strings.ContainsAny(name, "/|") {
		return &realm.SettingError{Attribute: "_id", Detail: fmt.Sprintf("must have 1 to %d bytes, and no /, | or control character", tree.MaxNameBytes-len(modulePrefix))}
	}
	return nil
}

// Describe returns a line that lists the chain's modules and their criteria.
func (c Chain) Describe() string {
	entries := make([]string, len(c.Entries))
	for i, e := range c.Entries {
		entries[i] = e.Module + " " + string(e.Criterion)
	}
	if len(entries) == 0 {
		return "Authentication chain without modules"
	}
	return "Authentication chain: " + strings.Join(entries, ", ")
}

// firstURL returns the first of urls without the client type that PingAM allows before it, as in "genericHTML|/home".
func firstURL(urls []string) string {
	if clientType, url, hasType := strings.Cut(urls[0], "|"); hasType && !strings.ContainsAny(clientType, ":/&") {
		return url
	}
	return urls[0]
}
