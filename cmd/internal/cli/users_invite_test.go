package cli

import (
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

func TestUsersInvite(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	o := startTestServer(t)
	o.mustRun("", "", "users", "add", "carol", "--no-password")
	for _, step := range []struct {
		args   string
		code   int
		output string
	}{
		{"bob", 1, "pass --email ADDRESS"},
		{"bob --status", 1, `there is no user "bob"`},
		{"bob --revoke", 1, `there is no user "bob"`},
		{"bob --email bob.example.com", 2, "is not an email address"},
		{"bob --email bob@example.com --valid-for 30d", 0, "invitation queued for bob@example.com"},
		{"bob --email robert@example.com", 1, "does not have this email address"},
		{"bob@example.com", 1, "users list --email"},
		{"carol", 0, "no valid email address"},
		{"bob --print-link", 0, "suspendedId=invite-"},
		{"bob --valid-for 91d", 1, "at most 90 days"},
		{"bob --valid-for 0s", 2, "must be a positive duration"},
		{"bob --revoke --print-link", 2, "cannot be combined"},
		{"bob --status", 0, "pending until"},
		{"bob --revoke", 0, "invitation revoked"},
		{"bob --status", 1, "no pending invitation"},
		{"demo", 1, "already has a password"},
	} {
		code, stdout, stderr := o.runAs("", "", append([]string{"users", "invite"}, strings.Fields(step.args)...)...)
		if code != step.code || !strings.Contains(stdout+stderr, step.output) {
			t.Errorf("users invite %s: exit code %d, want %d and %q:\n%s%s", step.args, code, step.code, step.output, stdout, stderr)
		}
	}
}
