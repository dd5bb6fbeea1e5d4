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

func newUsersRemoveDeviceCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove-device NAME DEVICE|KIND", Short: "Remove a user's lost device and end the user's sessions", Args: command.RequireArgs("NAME", "DEVICE"),
		Long: `Remove a lost device and its recovery codes from a user's account. DEVICE is a device ID
from "sojourn users show", or the first characters of that ID. To remove all of a user's
devices of one kind, pass the kind: webauthn (passkeys), oath (authenticator apps), push,
binding or profile (remembered devices).

The lost device may still be signed in, so the command also revokes all of the user's
sessions and remember-me cookies. To keep them, pass --keep-sessions.`,
	}
	keepSessions := cmd.Flags().Bool("keep-sessions", false, "do not end the user's sessions and remembered logins")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			username := args[0]
			removed, err := removeDevices(ctx, env, c, realmPath, username, args[1], *keepSessions)
			if removed == 0 {
				return err
			}
			if *keepSessions {
				fmt.Fprintf(env.Stderr, "kept the sessions and remembered logins of %s\n", command.Printable(username))
				return err
			}
			// The last removal has revoked the sessions, except the caller's own. Release 0.4.0 revokes none,
			// and its response looks the same.
			if logoutErr := c.LogoutByUser(ctx, realmPath, username); logoutErr != nil {
				return errors.Join(err, fmt.Errorf("end sessions of %s: %w; run \"sojourn sessions end --user\" to end them", username, logoutErr))
			}
			fmt.Fprintf(env.Stderr, "ended all sessions and remembered logins of %s\n", command.Printable(username))
			return err
		})
	}
	return cmd
}

// removeDevices removes a user's devices that match selector, which is a device kind or a prefix of
// a device ID. It returns the number of devices removed, even if it also returns an error.
func removeDevices(ctx context.Context, env Env, c *client.Client, realmPath, username, selector string, keepSessions bool) (int, error) {
	details, err := fetchUserDetails(ctx, c, realmPath, username)
	if err != nil {
		return 0, reportUserChange(env, realmPath, "change", username, "", err)
	}
	kind := wire.DeviceKind(selector)
	matches := slices.DeleteFunc(details.Devices, func(d userDevice) bool { return d.Kind != kind && !strings.HasPrefix(d.ID, selector) })
	switch {
	case len(matches) == 0:
		return 0, fmt.Errorf("%s has no device %q; \"sojourn users show\" lists them", username, selector)
	case len(matches) > 1 && !slices.Contains(wire.DeviceKinds(), kind):
		return 0, fmt.Errorf("%d devices of %s match %q: pass a longer ID prefix", len(matches), username, selector)
	}
	for removed, d := range matches {
		remove := c.RemoveDevice
		if !keepSessions && removed == len(matches)-1 { // until then, a remaining device can create new sessions
			remove = c.RemoveLostDevice
		}
		err := remove(ctx, realmPath, username, d.Kind, d.ID)
		if err := reportUserChange(env, realmPath, "change", username, "removed the device "+command.Printable(cmp.Or(d.Name, d.ID)), err); err != nil {
			return removed, err
		}
	}
	return len(matches), nil
}
