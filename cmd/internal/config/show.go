package config

import (
	_ "embed"
	"fmt"
	"reflect"
)

//go:embed sojourn.yaml
var sample string

// Sample returns a commented configuration file in which every key has its default value.
func Sample() string { return sample }

// Value is one row of "sojourn config show": a configuration key, its value and where it was set.
type Value struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Origin string `json:"origin"`
	// Env is the environment variable for the key, or empty if it has none.
	Env string `json:"env,omitempty"`
}

// Values lists every configuration value with its origin, in the order of the fields of Config.
// Secrets are shown as [redacted].
func (l Loaded) Values() []Value {
	var out []Value
	for _, f := range listFields() {
		v := Value{Key: f.key, Value: f.formatValue(&l.Config), Origin: l.Origin(f.key), Env: f.envVar()}
		if f.layer == "flag" {
			v.Env = ""
		}
		out = append(out, v)
	}
	for i, d := range l.Config.LDAP {
		out = append(out, l.ldapValues(i, d)...)
	}
	return out
}

// ldapValues lists the values, with their origins, of the entry at index in the ldap list.
func (l Loaded) ldapValues(index int, entry LDAP) []Value {
	var rows []Value
	v := reflect.ValueOf(entry)
	for f := range v.Type().Fields() {
		row := Value{Key: fmt.Sprintf("%s[%d].%s", ldapKey, index, yamlName(f)), Value: formatReflectValue(v.FieldByIndex(f.Index)), Origin: "default"}
		if origin, set := l.origins[row.Key]; set {
			row.Origin = origin
		}
		rows = append(rows, row)
	}
	return rows
}
