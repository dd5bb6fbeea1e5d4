package script

import "testing"

func TestGroovyAccessTokenScriptMustBeEmpty(t *testing.T) {
	const empty = "/*\n * Notes\n **/\nimport org.example.Request\n\n// accessToken.setField('a', 'b')\n"
	for text, accepted := range map[string]bool{empty: true, empty + "accessToken.setField('a', 'b') /* end */": false} {
		if _, err := NewProgram(Definition{Language: "GROOVY", Context: AccessTokenContext, Text: text}, nil); (err == nil) != accepted {
			t.Errorf("%q: NewProgram returned %v; want only a script without statements to be accepted", text, err)
		}
	}
}
