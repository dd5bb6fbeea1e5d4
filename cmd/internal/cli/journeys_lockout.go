package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/journeys"
	"sojourn/internal/shellword"
)

const keepAccessUsage = "refuse a change that would lock administrators out"

// warnAboutLockout prints why administrators may be unable to sign in after a change of the named journey,
// and the command that undoes the change.
func warnAboutLockout(env command.Env, realmPath, name string, lockout changelog.Lockout) {
	if len(lockout.Problems) == 0 {
		return
	}
	verb := "may lock"
	if lockout.Certain {
		verb = "locks"
	}
	fmt.Fprintf(env.Stderr, "warning: this change %s administrators out: %s\n", verb, command.Printable(strings.Join(lockout.Problems, "; ")))
	subcommand, operands, flags := journeys.UndoArguments(name, lockout)
	arguments := shellword.Join(slices.Concat(operands, flags, []string{"--realm", realmPath})...)
	fmt.Fprintf(env.Stderr, "to undo it with the cluster secret, run: sojourn %s %s\n", subcommand, command.Printable(arguments))
}

// checkDeletion returns how deleting a journey affects administrators. With keepAccess, a lockout is an error.
func checkDeletion(ctx context.Context, c *client.Client, realmPath, name string, keepAccess bool) (changelog.Lockout, error) {
	lockout, err := c.PreviewJourneyDeletion(ctx, realmPath, name)
	switch {
	case !keepAccess: // the result is only advice
		return lockout, nil
	case lockout.Certain:
		return lockout, fmt.Errorf("journey %q was not deleted, because that would lock administrators out: %s; to delete it anyway, omit --keep-access", name, lockout.Problems[0])
	}
	return lockout, err
}

// warnAboutClientsOf names the OAuth clients whose logins fail without a journey. It ignores errors, because the
// warning is only a hint.
func warnAboutClientsOf(ctx context.Context, env command.Env, c *client.Client, realmPath, journey string) {
	all, _ := clients.List(ctx, c, realmPath)
	var ids []string
	for _, app := range all {
		if app.Journey == journey {
			ids = append(ids, app.ID)
		}
	}
	if len(ids) > 0 {
		fmt.Fprintf(env.Stderr, "warning: users can no longer sign in to these clients, which name the journey: %s\n", command.Printable(strings.Join(ids, ", ")))
	}
}
