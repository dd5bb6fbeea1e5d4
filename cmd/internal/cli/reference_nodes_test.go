package cli

import (
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/shortform"
)

func TestNodeExamplesAreValid(t *testing.T) {
	// Placeholders get a value and the targets in "then" get nodes, so that every check applies.
	placeholder := regexp.MustCompile(`&\{[^}]*\}`)
	target := regexp.MustCompile(`: ([A-Z][a-z ]+)`)
	for _, typ := range nodes.Builtin().Types() {
		if typ.AllowsExtraAttributes {
			continue
		}
		example := placeholder.ReplaceAllString(formatNodeExample(typ), "value")
		for _, match := range target.FindAllStringSubmatch(example[strings.LastIndex(example, "then:"):], -1) {
			example += match[1] + ": {type: SetStateNode, then: success}\n"
		}
		file := "journeys:\n  Example:\n    nodes:\n      " + strings.ReplaceAll(example, "\n", "\n      ")
		if _, isShortForm, err := shortform.Expand([]byte(file)); err != nil || !isShortForm {
			t.Errorf("%s: %v\n%s", typ.Name, err, file)
		}
	}
}
