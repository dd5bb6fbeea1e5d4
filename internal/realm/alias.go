package realm

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// MaxAliases and maxAlias bound the aliases of a realm, and one of them in bytes.
const (
	MaxAliases = 64
	maxAlias   = 255
)

// CheckAlias says why a text can be no alias of a realm.
func CheckAlias(alias string) error {
	if aliasKey(alias) == "" || len(alias) > maxAlias || strings.ContainsFunc(alias, func(r rune) bool {
		return r == '/' || !unicode.IsPrint(r)
	}) {
		return fmt.Errorf("%.80q is not a valid alias: use a name such as customers or a host name such as login.example.com", alias)
	}
	return nil
}

// aliasKey is what texts have in common that mean one alias: a host may come with its
// port, in any letter case, with a dot at its end, and in letters beyond ASCII or as
// DNS writes them. It is empty for what is none; a longer text is not looked at, for
// writing it as DNS does takes time in proportion to its square.
func aliasKey(text string) string {
	if len(text) > maxAlias+len(":65535") {
		return ""
	}
	name := text
	if host := strings.TrimRight(text, "0123456789"); strings.HasSuffix(host, ":") {
		name = host[:len(host)-1]
	}
	name = strings.TrimSuffix(strings.ToLower(name), ".")
	if strings.ContainsFunc(name, func(r rune) bool { return r >= 0x80 }) {
		if ascii, err := idna.Lookup.ToASCII(name); err == nil {
			return ascii
		}
	}
	return name
}

// Aliases are the other names of realms. The zero value has none.
type Aliases struct{ of map[string]Name }

// NewAliases makes them of the documents of kind KindRealm. A realm's own name wins
// over an alias, and one that two realms have means neither: claimed names them.
func NewAliases(documents []Document) (_ Aliases, claimed []string) {
	taken := map[string]bool{string(Root): true}
	for _, d := range documents {
		taken[strings.ToLower(d.ID)] = true
	}
	of := map[string]Name{}
	twice := map[string]bool{}
	for _, d := range documents {
		for _, alias := range AliasesOf(d) {
			key := aliasKey(alias)
			if name, err := Parse(key); err == nil && taken[string(name)] {
				continue
			}
			if other, there := of[key]; there && other != Name(d.ID) {
				twice[key] = true
			}
			of[key] = Name(d.ID)
		}
	}
	for key := range twice {
		delete(of, key)
	}
	for _, d := range documents { // no alias begins with a slash
		of[d.ID] = Name(d.ID)
		if key := string(Name(d.ID).Key()); of[key] == "" {
			of[key] = Name(d.ID)
		}
	}
	return Aliases{of}, slices.Sorted(maps.Keys(twice))
}

// AliasesOf are those that a document of kind KindRealm lists.
func AliasesOf(d Document) []string {
	var body struct {
		Aliases []string `json:"aliases"`
	}
	_ = json.Unmarshal(d.Body, &body) // what cannot be read lists none
	return body.Aliases
}

// Realm returns the realm that text, a name or a host, is an alias of, and for a path
// the realm whose name means the same (Name.Key).
func (a Aliases) Realm(text string) (Name, bool) {
	if len(a.of) == 0 {
		return "", false
	}
	if text != "" && text[0] == '/' {
		name, ok := a.of[text]
		if !ok {
			name, ok = a.of[string(Name(text).Key())]
		}
		return name, ok
	}
	name, ok := a.of[aliasKey(text)]
	return name, ok
}

// Claimed finds the first of the names that a realm is to have which is an alias of
// another one, and that realm; both are empty when there is none.
func Claimed(by Name, names []string, realms []Document) (name string, other Name) {
	wanted := make(map[string]string, len(names))
	for _, text := range names {
		wanted[aliasKey(text)] = text
	}
	for _, d := range realms {
		if Name(d.ID) == by {
			continue
		}
		for _, alias := range AliasesOf(d) {
			if text, there := wanted[aliasKey(alias)]; there {
				return text, Name(d.ID)
			}
		}
	}
	return "", ""
}
