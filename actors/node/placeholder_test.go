package node_test

import (
	"encoding/json"
	"slices"
	"testing"

	"sojourn/actors/node"
)

// Placeholders are resolved according to PingAM's syntax. A placeholder without a value is left unchanged.
func TestResolve(t *testing.T) {
	values := map[string]string{"a": "1", "list": "x,y", "json": `["x","y"]`, "on": "true", "amp": `a"&b`}
	value := func(name string) (string, bool) { v, ok := values[name]; return v, ok }
	for text, tt := range map[string]struct {
		want    string
		missing []string
	}{
		`"&{a}-&{a}"`:                  {`"1-1"`, nil},
		`"&{none|https://x}/y"`:        {`"https://x/y"`, nil},
		`"&{none|}"`:                   {`""`, nil},
		`"&{none} &{a}"`:               {`"&{none} &{a}"`, []string{"none"}},
		`"\u0026{a}"`:                  {`"1"`, nil},
		`"&{amp}"`:                     {`"a\"\u0026b"`, nil},
		`{"$int":"&{a}"}`:              {`1`, nil},
		`{"$int":"&{list}"}`:           {`"x,y"`, nil},
		`{"$bool":"&{on}"}`:            {`true`, nil},
		`{"$string":"&{a}"}`:           {`"1"`, nil},
		`{"$list":"&{list}"}`:          {`["x","y"]`, nil},
		`{"$array":"&{json}"}`:         {`["x","y"]`, nil},
		`{"en":"&{a}","n":[1,"&{a}"]}`: {`{"en":"1","n":[1,"1"]}`, nil},
		`"no & {a}"`:                   {`"no & {a}"`, nil},
	} {
		c := config(t, "T", `{"x":`+text+`,"other":"&{a}"}`)
		before := string(c.Attributes["x"])
		got, missing := node.ResolvePlaceholders(c, value)
		if string(got.Attributes["x"]) != tt.want || !slices.Equal(missing, tt.missing) || string(got.Attributes["other"]) != `"1"` {
			t.Errorf("%s resolves to %s with %v missing; want %s, %v", text, got.Attributes["x"], missing, tt.want, tt.missing)
		}
		if string(c.Attributes["x"]) != before || !json.Valid(got.Attributes["x"]) {
			t.Errorf("%s was changed in place", text)
		}
	}
}
