package cli

import (
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

func TestSignInMethods(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o := startTestServer(t)
	o.mustRun("", "", "realms", "create", "/shop")
	for _, step := range []struct {
		args   string
		code   int
		output string
	}{
		{args: "--realm /shop", output: "passkey on authenticatorApp on emailedCode off providers off registration off passwordReset on"},
		{args: "--realm /shop --enable providers --disable passkey", output: "passkey off authenticatorApp on emailedCode off providers on, but the realm has no"},
		{args: "--realm /shop --require-passkey", code: 1, output: "passkeys cannot be required"},
		{args: "--enable passkeys", code: 2, output: "is not a sign-in method"},
		{args: "--enable passkey --disable passkey", code: 2, output: "in both"},
		{args: "--disable password", code: 1, output: "add --force"},
		{args: "--disable password --force", output: "password off"},
	} {
		code, stdout, stderr := o.runAs("", "", append([]string{"sign-in-methods"}, strings.Fields(step.args)...)...)
		if output := strings.Join(strings.Fields(stdout+stderr), " "); code != step.code || !strings.Contains(output, step.output) {
			t.Errorf("sign-in-methods %s: exit code %d, want %d and %q:\n%s", step.args, code, step.code, step.output, output)
		}
	}
}
