package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newKeysCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "keys", Short: "Manage the cluster secret and the signing and encryption keys",
		Long: `Create or change the cluster secret, and list or rotate the signing and encryption keys.
All keys are derived from the cluster secret.

Sojourn uses a separate key for each purpose, such as signing sessions. A rotation creates a
new version of the key, called a generation, which signs or encrypts new tokens once it is
active. Older generations are accepted until their tokens expire, so nobody is logged out.`,
	}
	return command.Group(cmd, newKeysNewCommand(env), newKeysChangeCommand(env), newKeysListCommand(env), newKeysRotateCommand(env))
}

// newKeysChangeCommand returns the "keys change" command, which advances the rotation of the
// cluster secret by one step.
func newKeysChangeCommand(env Env) *cobra.Command {
	return &cobra.Command{
		Use: "change FILE", Short: "Rotate the cluster secret, one step at a time",
		Long: `Rotate the cluster secret in FILE. This takes three steps, and each run of the command
performs the next one. After each step, copy the file to all members and do a rolling
restart.

1. Members accept the new secret and still use the old one.
2. Members use the new secret and still accept the old one.
3. The old secret stops granting access.

No user is logged out, and the cluster stays available if every member completes each step
before you start the next. On a single server, you can run all three steps and then restart
once.

The file retains the old secret, because existing keys, data directories and backups depend
on it. After the last step, create new signing and encryption keys with
"sojourn keys rotate".`,
		Args: command.RequireArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			step, err := command.RotateSecret(args[0])
			if err != nil {
				return err
			}
			next := "run this command again"
			if step == 3 {
				next = "create new keys with \"sojourn keys rotate\""
			}
			fmt.Fprintf(env.Stderr, "%s is at step %d of 3: copy it to all members, restart them one at a time, then %s\n", args[0], step, next)
			return nil
		},
	}
}

func newKeysListCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the versions (generations) of each signing and encryption key", Args: command.RequireArgs()}
	asJSON, member := command.JSONFlag(cmd), command.AddMemberFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			rings, err := c.Keys(ctx)
			if err != nil {
				return fmt.Errorf("list keys: %w", err)
			}
			return printKeyRings(env, *asJSON, rings)
		})
	}
	return cmd
}

func newKeysRotateCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate [PURPOSE...]", Short: "Rotate the signing and encryption keys",
		Long: `Rotate the signing and encryption keys. To rotate only some, pass their purposes from
"sojourn keys list", such as session-signing. If the command fails, run it again to resume.

No member uses a new key until all members accept it. An ID token key is published for an
hour before its first use, so that applications can fetch it.

After a rotation, old keys stay valid for as long as the longest token lifetime that any
realm configures. The minimum periods are:

  1 day     authId and journey state
  30 days   sessions, cookies and OAuth tokens
  1 year    ID tokens

Pass --keep to choose another period. If the old keys are compromised, --keep 0s invalidates
everything that they signed or encrypted.`,
	}
	keep := cmd.Flags().Duration("keep", 0, "`duration` for which older generations are still accepted, such as 12h or 7d")
	asJSON, member := command.JSONFlag(cmd), command.AddMemberFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		req := wire.KeyRotation{Purposes: args}
		if cmd.Flags().Changed("keep") {
			if *keep < 0 {
				return command.UsageErrorf("--keep must not be negative")
			}
			req.Keep = keep
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			rings, err := c.RotateKeys(ctx, req)
			if err != nil {
				return fmt.Errorf("rotate keys: %w", err)
			}
			return printKeyRings(env, *asJSON, rings)
		})
	}
	return cmd
}

// printKeyRings prints the state of the cluster's signing and encryption keys, as JSON or as a
// table with one row per key purpose and version (generation).
func printKeyRings(env Env, asJSON bool, rings []wire.KeyRing) error {
	if asJSON {
		return command.WriteJSON(env.Stdout, rings)
	}
	formatTime := func(t *time.Time) string {
		if t == nil {
			return "-"
		}
		return t.Format(time.RFC3339)
	}
	var rows [][]string
	for _, r := range rings {
		for _, g := range r.Generations {
			private := "-"
			if g.State == "active" && len(r.Private) > 0 {
				private = strings.Join(r.Private, ",")
			}
			rows = append(rows, []string{r.Purpose, strconv.FormatUint(uint64(g.Number), 10), g.State, formatTime(g.Since), formatTime(g.Until), private})
		}
	}
	header := []string{"PURPOSE", "GENERATION", "STATE", "SINCE", "ACCEPTED UNTIL", "PRIVATE KEYS"}
	return command.WriteList(env, false, rows, header, func(row []string) []string { return row })
}

// newKeysNewCommand returns the "keys new" command, which creates a cluster secret file.
func newKeysNewCommand(env Env) *cobra.Command {
	return &cobra.Command{
		Use: "new FILE", Short: "Create a new cluster secret",
		Long: `Create a new cluster secret in FILE, readable only by its owner. FILE must not exist.

All members of a cluster share one secret, from which all keys are derived, and anyone who
has it can administer the cluster. Keep a copy: without it, you lose all sessions, backups
and encrypted data.`,
		Args: command.RequireArgs("FILE"),
		RunE: func(_ *cobra.Command, args []string) error {
			err := command.CreateSecretFile(args[0])
			if errors.Is(err, fs.ErrExist) {
				return fmt.Errorf("%w; secrets are never overwritten: choose another file name", err)
			}
			if err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "created a new secret in %s; start a server with: sojourn serve --secret %s --data DIR\n", args[0], args[0])
			return nil
		},
	}
}
