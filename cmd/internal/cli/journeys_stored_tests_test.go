package cli

import (
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/api/apitest"
)

func TestStoredTestsRunOnADraft(t *testing.T) {
	c, ctx := apitest.New(t).Client(t), t.Context()
	d := draft.New("Staff", tree.Journey{}, "")
	j, buildErr := draft.NewPasswordLogin("Staff", nodes.Builtin(), rand.Reader)
	commitErr := d.Commit("Create", j)
	content, encodeErr := d.Encode()
	_, draftErr := c.PutJourneyDraft(ctx, "/alpha", "Staff", "", content)
	_, testsErr := c.PutJourneyTests(ctx, "/alpha", "Staff", "", `{journey: Staff, users: {anna: secret}, cases: [
  {name: correct, steps: [[anna, secret]], end: success}, {name: wrong, steps: [[anna, guess]], end: failure}]}`)
	if err := errors.Join(buildErr, commitErr, encodeErr, draftErr, testsErr); err != nil {
		t.Fatal(err)
	}

	runner := testFileRunner{env: command.Env{Stdout: io.Discard}}
	if err := runner.loadStored(ctx, c, "/alpha", "Staff", false); err == nil || !strings.Contains(err.Error(), "pass --draft") {
		t.Errorf("without --draft: %v", err)
	}
	if err := runner.loadStored(ctx, c, "/alpha", "Staff", true); err != nil {
		t.Fatal(err)
	}
	if err := runner.run(ctx); err != nil || runner.passed != 2 {
		t.Errorf("%d of 2 cases passed: %v", runner.passed, err)
	}
}
