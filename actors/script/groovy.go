package script

import (
	"errors"
	"regexp"
	"strings"
)

// Patterns for translating Groovy to JavaScript. PingAM's default profile scripts for identity
// providers are written in Groovy, and administrators copy and adapt them. Those scripts are valid
// JavaScript except for imports, type names and a final return statement. Any other Groovy syntax
// fails to parse after the translation, and the error gives its line.
var (
	groovyStringOrComment = regexp.MustCompile(`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//[^\n]*|(?s:/\*.*?\*/)`)
	groovyImport          = regexp.MustCompile(`(?m)^[ \t]*import[ \t]+(?:static[ \t]+)?org\.forgerock\.json\.JsonValue[\w.*]*;?`)
	groovyDeclaration     = regexp.MustCompile(`(?m)^([ \t]*)(?:final[ \t]+)?(?:def|var|boolean|int|long|[A-Z]\w*(?:<[\w, <>]*>)?(?:\[\])?)[ \t]+(\w+[ \t]*(?:=[^=~]|;?\r?$))`)
	groovyUnsupported     = regexp.MustCompile(`=~|<<|\bin\b|\[[^\]\n]*:`) // Groovy syntax that may mean something else in JavaScript
)

// translateGroovy converts a simple Groovy profile script to JavaScript and preserves its line
// numbers. It rejects string interpolation and operators whose meaning differs between the
// languages.
func translateGroovy(source string) (string, error) {
	interpolates := false
	code := groovyStringOrComment.ReplaceAllStringFunc(source, func(part string) string {
		interpolates = interpolates || part[0] == '"' && strings.Contains(part, "$")
		return ""
	})
	if interpolates || groovyUnsupported.MatchString(code) {
		return "", errors.New("only the Groovy used by PingAM's default profile scripts is supported: rewrite the script in JavaScript")
	}
	source = groovyDeclaration.ReplaceAllString(groovyImport.ReplaceAllString(source, ""), "${1}let $2")
	return "(function (JsonValue) { const { json, object, field, array } = JsonValue; " + source + "\n})(org.forgerock.json.JsonValue)", nil
}
