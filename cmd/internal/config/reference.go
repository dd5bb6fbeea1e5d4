package config

import (
	"strings"
)

// Section documents a group of keys. The top-level keys are in a section without a name.
type Section struct {
	Name, Description string
	Keys              []Key
}

// Key documents one key of the configuration file.
type Key struct {
	Name string
	// Env is the key's environment variable, empty if it has none.
	Env string
	// Default is the value as it is written in YAML, empty if there is none.
	Default     string
	Description string
}

// Reference documents all keys. The descriptions are the comments of the sample file.
func Reference() []Section {
	variables := map[string]string{}
	for _, f := range fields() {
		variables[f.key] = f.env()
	}
	sections := []Section{{}}
	var comment []string
	for line := range strings.Lines(sample) {
		if example, ok := strings.CutPrefix(line, "#  "); ok { // the ldap entry is commented out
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

// documentedDefault returns a key's default, given its value in the sample. The values of
// the sample's ldap entry are examples, not defaults.
func documentedDefault(key, sampleValue string) string {
	if f, ok := directoryFields()[key]; ok {
		entry := defaultLDAP()
		return textOf(f.valueIn(&entry))
	}
	return strings.Trim(sampleValue, ` "[]`)
}
