package cli

import (
	"regexp"
	"testing"

	"sojourn/internal/testenv"
)

// Release 0.3.0 stored common names such as "email" as attributes of exactly that name.
func TestUsersSetKeepsExistingAttributeName(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o := startTestServer(t)
	o.mustRun("", `{"name":"ann","attributes":{"email":["old@example.net"],"mail":["ann@example.com"]}}`, "users", "import", "-")
	for _, step := range []struct{ assignment, want string }{
		{"email=new@example.net", `(?sm)^email +new@example.net$.*^mail +ann@example.com$`},
		{"email=", `(?m)^sessions +0\nmail +ann@example.com$`},
		{"email=next@example.com", `(?m)^sessions +0\nmail +next@example.com$`},
	} {
		o.mustRun("", "", "users", "set", "ann", step.assignment)
		if shown := o.mustRun("", "", "users", "show", "ann"); !regexp.MustCompile(step.want).MatchString(shown) {
			t.Errorf("after %s, want %q in:\n%s", step.assignment, step.want, shown)
		}
	}
}

func TestUsersEmailCommands(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o := startTestServer(t)
	for _, step := range []struct {
		args []string
		code int
		want string // regular expression for standard output and standard error
	}{
		{[]string{"users", "add", "ann", "--no-password", "--email", "ann@example.com", "--email-verified=false", "--attribute", "firstName=Ann"}, 0, "stored as the attribute givenName"},
		{[]string{"users", "show", "ann"}, 0, `(?s)email verified +no.*givenName +Ann`},
		{[]string{"users", "set", "ann", "--email-verified"}, 0, "updated"},
		{[]string{"users", "list", "--email", "ANN@example.com", "--json"}, 0, `"emailVerified": true`},
		{[]string{"users", "add", "bob", "--no-password", "--email", "bob"}, 2, "not an email address"},
		{[]string{"users", "add", "bob", "--no-password", "--attribute", "email=ann@example.com"}, 1, "already belongs to user ann"},
		{[]string{"realms", "set", "/", "sojourn", "account.uniqueEmail=false"}, 0, "^set sojourn[^\n]*\n$"},
		{[]string{"users", "add", "bob", "--no-password", "--email", "ann@example.com"}, 0, "added"},
		{[]string{"realms", "set", "/", "sojourn", "account.uniqueEmail=true"}, 0, `warning: realm / has duplicate email addresses \(1\)`},
		{[]string{"users", "set", "bob", "--email-verified=false"}, 0, "updated"},
		{[]string{"users", "duplicates"}, 0, `ann@example.com +ann, bob \(unverified\)`},
		{[]string{"users", "set", "bob", "username=x"}, 2, "users rename"},
		{[]string{"users", "rename", "bob", "ann"}, 1, "already exists"},
		{[]string{"users", "set", "bob", "--email", "bob@example.com"}, 0, "updated"},
		{[]string{"users", "rename", "bob", "bob@example.com"}, 0, "renamed to bob@example.com"},
		{[]string{"users", "set", "bob@example.com", "email=rob@example.com"}, 0, "name is rob@example.com"},

		// A new realm requires unique addresses even if the installation does not.
		{[]string{"realms", "set", "@global", "sojourn", "account.uniqueEmail=null"}, 0, "set sojourn"},
		{[]string{"realms", "create", "/gamma"}, 0, "created"},
		{[]string{"realms", "settings", "/gamma", "--changed"}, 0, `account.uniqueEmail +true +realm`},
	} {
		code, stdout, stderr := o.runAs("", "", step.args...)
		if code != step.code || !regexp.MustCompile(step.want).MatchString(stdout+stderr) {
			t.Errorf("%v: exit code %d, want %d and %q in:\n%s%s", step.args, code, step.code, step.want, stdout, stderr)
		}
	}
}
