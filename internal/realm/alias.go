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

// Limits on the number of aliases per realm and on the length of an alias.
const (
	MaxAliases    = 64
	maxAliasBytes = 255
)

// CheckAlias returns an error if alias is not a valid realm alias.
func CheckAlias(alias string) error {
	if aliasKey(alias) == "" || len(alias) > maxAliasBytes || strings.ContainsFunc(alias, func(r rune) bool {
		return r == '/' || !unicode.IsPrint(r)
	}) {
		return fmt.Errorf("%.80q is not a valid alias: use a name such as customers or a host name such as login.example.com", alias)
	}
	return nil
}

// aliasKey returns the canonical form of a realm alias for comparison: lowercase, without a port or
// trailing dot, and in Punycode. It returns "" for overlong input, because Punycode encoding takes
// quadratic time.
func aliasKey(alias string) string {
	if len(alias) > maxAliasBytes+len(":65535") {
		return ""
	}
	name := alias
	if host := strings.TrimRight(alias, "0123456789"); strings.HasSuffix(host, ":") {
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

// Aliases resolves the alternative names and host names of realms. The zero value has no aliases.
type Aliases struct{ byKey map[string]Name }

// NewAliases builds the index from aliases (alternative names or host names of realms) to realms,
// given the realms' stored documents. An alias that is also a realm's name is ignored. An alias
// that two realms claim resolves to neither, and is returned in ambiguous.
func NewAliases(documents []Document) (_ Aliases, ambiguous []string) {
	taken := map[string]bool{string(Root): true}
	for _, d := range documents {
		taken[strings.ToLower(d.ID)] = true
	}
	byKey := map[string]Name{}
	duplicates := map[string]bool{}
	for _, d := range documents {
		for _, alias := range AliasesOf(d) {
			key := aliasKey(alias)
			if name, err := Parse(key); err == nil && taken[string(name)] {
				continue
			}
			if other, ok := byKey[key]; ok && other != Name(d.ID) {
				duplicates[key] = true
			}
			byKey[key] = Name(d.ID)
		}
	}
	for key := range duplicates {
		delete(byKey, key)
	}
	for _, d := range documents { // index realm paths too; aliases never start with a slash
		byKey[d.ID] = Name(d.ID)
		if key := string(Name(d.ID).Key()); byKey[key] == "" {
			byKey[key] = Name(d.ID)
		}
	}
	return Aliases{byKey}, slices.Sorted(maps.Keys(duplicates))
}

// AliasesOf returns the aliases (alternative names or host names) that are listed in a realm's
// stored document, which must be of KindRealm.
func AliasesOf(d Document) []string {
	var body struct {
		Aliases []string `json:"aliases"`
	}
	_ = json.Unmarshal(d.Body, &body) // an invalid document has no aliases
	return body.Aliases
}

// Resolve returns the realm that an alias (an alternative name or a host name) or a realm path
// refers to, and whether there is one. A path starts with a slash, and matches regardless of
// invisible characters and Unicode normalization.
func (a Aliases) Resolve(aliasOrPath string) (Name, bool) {
	if len(a.byKey) == 0 {
		return "", false
	}
	if aliasOrPath != "" && aliasOrPath[0] == '/' {
		name, ok := a.byKey[aliasOrPath]
		if !ok {
			name, ok = a.byKey[string(Name(aliasOrPath).Key())]
		}
		return name, ok
	}
	name, ok := a.byKey[aliasKey(aliasOrPath)]
	return name, ok
}

// FindSimilarRealm returns another realm whose name differs from name only in case or in invisible
// characters, or "" if there is none.
func FindSimilarRealm(name Name, realmDocs []Document) Name {
	for _, d := range realmDocs {
		if other := Name(d.ID); other != name && strings.EqualFold(string(other.Key()), string(name.Key())) {
			return other
		}
	}
	return ""
}

// FindAliasConflict returns the first of names that a realm other than owner already has as an
// alias, together with that realm. It returns empty values if all the names are free.
func FindAliasConflict(owner Name, names []string, realmDocs []Document) (alias string, other Name) {
	wanted := make(map[string]string, len(names))
	for _, s := range names {
		wanted[aliasKey(s)] = s
	}
	for _, d := range realmDocs {
		if Name(d.ID) == owner {
			continue
		}
		for _, alias := range AliasesOf(d) {
			if s, ok := wanted[aliasKey(alias)]; ok {
				return s, Name(d.ID)
			}
		}
	}
	return "", ""
}
