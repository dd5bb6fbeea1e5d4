package cli

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

type userDetails struct {
	userRow

	ID       string       `json:"id,omitempty"`
	Sessions int          `json:"sessions"`
	Devices  []userDevice `json:"devices"`
	// CodeLocks maps each authenticator that is locked after wrong one-time codes to the time at
	// which the lock expires.
	CodeLocks map[string]string `json:"codeLocks,omitempty"`
}

type userDevice struct {
	Kind          wire.DeviceKind `json:"kind"`
	ID            string          `json:"id"`
	Name          string          `json:"name"`
	LastUsed      string          `json:"lastUsed,omitempty"`
	RecoveryCodes int             `json:"recoveryCodes"`
}

func newUsersShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a user's ID, profile, status, devices and number of sessions", Args: command.RequireArgs("NAME"),
		Long: `Show a user's ID, profile, account status, devices and number of sessions. Client-side
sessions are not counted.

A line such as "totp locked until" means that repeated wrong codes have locked a second
factor. To unlock it, run "sojourn users enable".`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			details, err := fetchUserDetails(ctx, c, realmPath, args[0])
			if client.IsStatus(err, http.StatusNotFound) {
				return fmt.Errorf("there is no user %q in realm %s; check --realm, or list the users with \"sojourn users list\"", args[0], realmPath)
			}
			if err != nil {
				return fmt.Errorf("show %s in realm %s: %w", args[0], realmPath, err)
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, details)
			}
			return printUserDetails(env, details)
		})
	}
	return cmd
}

// fetchUserDetails fetches a user's profile, ID, number of sessions and devices. Attributes that
// hold credentials are removed.
func fetchUserDetails(ctx context.Context, c *client.Client, realmPath, name string) (userDetails, error) {
	user, err := c.User(ctx, realmPath, name)
	if err != nil {
		return userDetails{}, err
	}
	maps.DeleteFunc(user.Attributes, func(name string, _ []string) bool {
		return realm.IsCredentialAttribute(name) || name == "deviceProfiles"
	})
	d := userDetails{userRow: newUserRow(user), Devices: []userDevice{}, CodeLocks: user.CodeLocks}
	if d.ID, err = c.UserID(ctx, realmPath, user.Name); err != nil {
		return d, err
	}
	sessions, err := c.SessionsOf(ctx, realmPath, user.Name)
	if err != nil {
		return d, err
	}
	d.Sessions = len(sessions)
	for _, kind := range wire.DeviceKinds() {
		devices, err := c.Devices(ctx, realmPath, user.Name, kind)
		if err != nil {
			return d, err
		}
		for _, device := range devices {
			row := userDevice{Kind: kind, ID: device.ID, Name: device.Called()}
			if used := device.Used(); !used.IsZero() {
				row.LastUsed = used.UTC().Format(time.RFC3339)
			}
			if device.RecoveryCodesLeft != nil {
				row.RecoveryCodes = *device.RecoveryCodesLeft
			}
			d.Devices = append(d.Devices, row)
		}
	}
	return d, nil
}

// printUserDetails prints a user's profile as aligned name-value lines, followed by a table of the
// user's devices.
func printUserDetails(env Env, d userDetails) error {
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	line := func(name, value string) {
		fmt.Fprintf(t, "%s\t%s\n", command.Printable(name), command.Printable(value))
	}
	line("name", d.Name)
	if d.ID != "" {
		line("ID", d.ID)
	}
	line("realm", d.Realm)
	line("status", d.Status)
	if d.LockedUntil != "" {
		line("locked until", d.LockedUntil)
	}
	for _, authenticator := range slices.Sorted(maps.Keys(d.CodeLocks)) {
		line(authenticator+" locked until", d.CodeLocks[authenticator])
	}
	if d.Admin {
		line("administrator", "yes")
	} else if d.Role != "" {
		line("role", d.Role)
	}
	if d.EmailVerified != nil {
		line("email verified", map[bool]string{true: "yes", false: "no"}[*d.EmailVerified])
	}
	line("sessions", strconv.Itoa(d.Sessions))
	for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
		line(name, strings.Join(d.Attributes[name], ", "))
	}
	if err := t.Flush(); err != nil || len(d.Devices) == 0 {
		return err
	}
	fmt.Fprintln(env.Stdout)
	return command.WriteList(env, false, d.Devices, []string{"DEVICE", "KIND", "NAME", "LAST USED", "RECOVERY CODES"}, func(device userDevice) []string {
		return []string{device.ID, string(device.Kind), device.Name, device.LastUsed, strconv.Itoa(device.RecoveryCodes)}
	})
}
