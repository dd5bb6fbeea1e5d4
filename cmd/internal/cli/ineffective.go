package cli

import (
	"context"
	"fmt"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/realms"
	"sojourn/internal/realm/settings"
)

// warnOfIneffective prints a warning for each setting without effect. owner names the service or
// the OAuth client that has the settings.
func warnOfIneffective(env Env, owner string, found []settings.Ineffective) {
	for _, setting := range found {
		fmt.Fprintf(env.Stderr, "warning: %s\n", command.Printable(owner+": "+setting.String()))
	}
}

// warnOfIneffectiveInRealm prints a warning for each stored setting of a realm that has no effect.
// It skips the services that it cannot read.
func warnOfIneffectiveInRealm(ctx context.Context, env Env, c *client.Client, realmPath string) {
	found, _ := realms.FindIneffective(ctx, c, realmPath)
	for _, setting := range found {
		warnOfIneffective(env, setting.Service, []settings.Ineffective{setting.Ineffective})
	}
}
