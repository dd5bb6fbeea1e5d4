package script

import (
	"errors"
	"regexp"
	"strings"
)

// AM ships its scripts for the profiles of identity providers in Groovy, and people copy and change them. They keep
// to what JavaScript has as well, but for imports, types and a return at their end. What goes beyond that does not
// parse afterwards, and is refused by its line.
var (
	groovyAside       = regexp.MustCompile(`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|//[^\n]*|(?s:/\*.*?\*/)`)
	groovyImport      = regexp.MustCompile(`(?m)^[ \t]*import[ \t]+(?:static[ \t]+)?org\.forgerock\.json\.JsonValue[\w.*]*;?`)
	groovyDeclaration = regexp.MustCompile(`(?m)^([ \t]*)(?:final[ \t]+)?(?:def|var|boolean|int|long|[A-Z]\w*(?:<[\w, <>]*>)?(?:\[\])?)[ \t]+(\w+[ \t]*(?:=[^=~]|;?\r?$))`)
	groovyOwn         = regexp.MustCompile(`=~|<<|\bin\b|\[[^\]\n]*:`) // which JavaScript reads otherwise, or might
)

// fromGroovy is such a script in JavaScript, line for line.
func fromGroovy(text string) (string, error) {
	interpolates := false
	bare := groovyAside.ReplaceAllStringFunc(text, func(part string) string {
		interpolates = interpolates || part[0] == '"' && strings.Contains(part, "$")
		return ""
	})
	if interpolates || groovyOwn.MatchString(bare) {
		return "", errors.New("only the Groovy used by PingAM's default profile scripts is supported: rewrite the script in JavaScript")
	}
	text = groovyDeclaration.ReplaceAllString(groovyImport.ReplaceAllString(text, ""), "${1}let $2")
	return "(function (JsonValue) { const { json, object, field, array } = JsonValue; " + text + "\n})(org.forgerock.json.JsonValue)", nil
}
