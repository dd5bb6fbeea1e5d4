package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
)

// runOnFound returns the function of a command whose first argument names an object of a realm. It calls
// find and run again if a concurrent change makes run fail.
func runOnFound[T any](
	member *command.Member,
	find func(ctx context.Context, c *client.Client, realmPath, name string) (T, error),
	run func(ctx context.Context, c *client.Client, realmPath string, found T) error,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			return client.RetryOnConflict(ctx, func() error {
				found, err := find(ctx, c, realmPath, args[0])
				if err != nil {
					return err
				}
				return run(ctx, c, realmPath, found)
			})
		})
	}
}

// readNonEmptyText is like command.ReadInput, but converts CRLF to LF and rejects a file without content.
func readNonEmptyText(env Env, file string) (string, error) {
	raw, err := command.ReadInput(env, file, realm.MaxDocumentBytes)
	if err == nil && strings.TrimSpace(string(raw)) == "" {
		err = fmt.Errorf("%s is empty", command.InputName(file))
	}
	return strings.ReplaceAll(string(raw), "\r\n", "\n"), err
}

// reportStored reports that an object was changed, or added if it had no revision before.
func reportStored(env Env, noun, name, realmPath, previousRevision string) {
	if previousRevision == "" {
		fmt.Fprintf(env.Stderr, "added %s %s to realm %s\n", noun, command.Printable(name), realmPath)
	} else {
		fmt.Fprintf(env.Stderr, "changed %s %s\n", noun, command.Printable(name))
	}
}
