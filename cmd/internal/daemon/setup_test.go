package daemon

import (
	"io"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

func TestSetupFollowsTheInstallation(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	ctx := s.context()
	operator, err := client.New(client.Config{Base: s.base, Operator: client.OperatorToken(s.config.Secret.OperatorToken().Reveal())})
	if err != nil {
		t.Fatal(err)
	}
	defer operator.Close()
	for _, step := range []struct {
		name   string
		run    func() error
		isDone func(wire.Setup) bool
	}{
		{"application in a sub-realm", func() error {
			return operator.CreateOAuthClient(ctx, "/alpha", []byte(`{"_id":"wiki"}`))
		}, func(setup wire.Setup) bool { return setup.Application }},
		{"MFA", func() error {
			return operator.ChangeSettings(ctx, "/", realm.DocumentSojourn, []byte(`{"mfa":{"role":"administrator"}}`))
		}, func(setup wire.Setup) bool { return setup.AdministratorMFA }},
		{"backup", func() error { return operator.Backup(ctx, io.Discard) }, func(setup wire.Setup) bool { return setup.LastBackup != nil }},
	} {
		if before, err := operator.Setup(ctx); err != nil || step.isDone(before) {
			t.Errorf("%s: before: %+v, %v", step.name, before, err)
		}
		if err := step.run(); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		if after, err := operator.Setup(ctx); err != nil || !step.isDone(after) {
			t.Errorf("%s: after: %+v, %v", step.name, after, err)
		}
	}
}
