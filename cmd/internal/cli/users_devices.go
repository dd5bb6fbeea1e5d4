package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func usersRemoveDevice(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove-device NAME DEVICE|KIND", Short: "Remove a user's lost device and end the user's sessions", Args: command.Wants("NAME", "DEVICE"),
		Long: `Remove a lost device and its recovery codes from a user's account. DEVICE is a device ID
from "sojourn users show", or the first characters of that ID. To remove all of a user's
devices of one kind, pass the kind: webauthn (passkeys), oath (authenticator apps), push,
binding or profile (remembered devices).

The lost device may still be signed in, so the command also revokes all of the user's
sessions and remember-me cookies. To keep them, pass --keep-sessions.`,
	}
	keep := cmd.Flags().Bool("keep-sessions", false, "do not end the user's sessions and remembered logins")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			name := args[0]
			removed, err := removeDevices(ctx, env, c, in, name, args[1])
			if removed == 0 {
				return err
			}
			if *keep {
				fmt.Fprintf(env.Stderr, "kept the sessions and remembered logins of %s\n", command.Printable(name))
				return err
			}
			// Sessions end last: until it is removed, the device can create new ones.
			if failed := c.LogoutByUser(ctx, in, name); failed != nil {
				return errors.Join(err, fmt.Errorf("end sessions of %s: %w; run \"sojourn sessions end --user\" to end them", name, failed))
			}
			fmt.Fprintf(env.Stderr, "ended all sessions and remembered logins of %s\n", command.Printable(name))
			return err
		})
	}
	return cmd
}

// removeDevices removes the devices that match selector, which is a kind or the prefix of an ID. It returns
// how many it removed, also with an error.
func removeDevices(ctx context.Context, env Env, c *client.Client, in, name, selector string) (int, error) {
	found, err := detailsOf(ctx, c, in, name)
	if err != nil {
		return 0, changed(env, in, "change", name, "", err)
	}
	kind := wire.DeviceKind(selector)
	wanted := slices.DeleteFunc(found.Devices, func(d userDevice) bool { return d.Kind != kind && !strings.HasPrefix(d.ID, selector) })
	switch {
	case len(wanted) == 0:
		return 0, fmt.Errorf("%s has no device %q; \"sojourn users show\" lists them", name, selector)
	case len(wanted) > 1 && !slices.Contains(wire.DeviceKinds(), kind):
		return 0, fmt.Errorf("%d devices of %s match %q: pass a longer ID prefix", len(wanted), name, selector)
	}
	for removed, d := range wanted {
		err := c.RemoveDevice(ctx, in, name, d.Kind, d.ID)
		if err := changed(env, in, "change", name, "removed the device "+command.Printable(cmp.Or(d.Name, d.ID)), err); err != nil {
			return removed, err
		}
	}
	return len(wanted), nil
}
