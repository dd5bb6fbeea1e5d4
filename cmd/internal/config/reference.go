package config

import (
	"strings"

	"sojourn/internal/users/ldap"
)

// Section documents a group of keys. The top-level keys are in a section without a name.
type Section struct {
	Name, Description string
	Keys              []Key
}

// Key documents one key of the configuration file.
type Key struct {
	Name string
	// Env is the key's environment variable, or empty if it has none.
	Env string
	// Default is the key's default value as written in YAML, or empty if there is none.
	Default     string
	Description string
}

// Reference returns the documentation of all configuration keys, grouped by section. The
// descriptions are parsed from the comments of the embedded sample file.
func Reference() []Section {
	variables := map[string]string{}
	for _, f := range listFields() {
		variables[f.key] = f.envVar()
	}
	sections := []Section{{}}
	var comment []string
	for line := range strings.Lines(sample) {
		if example, ok := strings.CutPrefix(line, "#  "); ok { // the sample's ldap entry is commented out, so uncomment it
			line = "  " + strings.TrimPrefix(example, "- ")
		}
		text := strings.TrimSpace(line)
		if words, ok := strings.CutPrefix(text, "#"); ok {
			comment = append(comment, strings.TrimSpace(words))
			continue
		}
		name, value, _ := strings.Cut(text, ":")
		description := strings.Join(comment, " ")
		comment = nil
		switch {
		case text == "":
		case line[0] != ' ' && variables[name] == "":
			sections = append(sections, Section{Name: name, Description: description})
		default:
			section := &sections[len(sections)-1]
			name = strings.TrimPrefix(section.Name+"."+name, ".")
			section.Keys = append(section.Keys, Key{name, variables[name], documentedDefault(name, value), description})
		}
	}
	return sections
}

// documentedDefault returns the default to show for a key in the configuration reference. That is
// normally sampleValue, the key's value in the sample configuration file. LDAP keys get their
// built-in defaults instead, because the sample has only examples for them.
func documentedDefault(key, sampleValue string) string {
	if f, ok := ldapFields()[key]; ok {
		entry := ldap.DefaultSettings()
		return formatReflectValue(f.valueIn(&entry))
	}
	return strings.Trim(sampleValue, ` "[]`)
}
