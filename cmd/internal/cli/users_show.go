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
	user

	ID       string       `json:"id,omitempty"`
	Sessions int          `json:"sessions"`
	Devices  []userDevice `json:"devices"`
	// CodeLocks maps each locked authenticator to the end of its lock.
	CodeLocks map[string]string `json:"codeLocks,omitempty"`
}

type userDevice struct {
	Kind          wire.DeviceKind `json:"kind"`
	ID            string          `json:"id"`
	Name          string          `json:"name"`
	LastUsed      string          `json:"lastUsed,omitempty"`
	RecoveryCodes int             `json:"recoveryCodes"`
}

func usersShow(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a user's ID, profile, status, devices and number of sessions", Args: command.Wants("NAME"),
		Long: `Show a user's ID, profile, account status, devices and number of sessions. Client-side
sessions are not counted.

An output line such as "totp locked until" means that repeated wrong codes have locked the
user's second factor. To unlock the second factor, run "sojourn users enable".`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			found, err := detailsOf(ctx, c, in, args[0])
			if client.IsStatus(err, http.StatusNotFound) {
				return fmt.Errorf("there is no user %q in realm %s; check --realm, or list the users with \"sojourn users list\"", args[0], in)
			}
			if err != nil {
				return fmt.Errorf("show %s in realm %s: %w", args[0], in, err)
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, found)
			}
			return describe(env, found)
		})
	}
	return cmd
}

func detailsOf(ctx context.Context, c *client.Client, in, name string) (userDetails, error) {
	who, err := c.User(ctx, in, name)
	if err != nil {
		return userDetails{}, err
	}
	maps.DeleteFunc(who.Attributes, func(name string, _ []string) bool {
		return realm.IsCredentialAttribute(name) || name == "deviceProfiles"
	})
	d := userDetails{user: shownUser(who), Devices: []userDevice{}, CodeLocks: who.CodeLocks}
	if d.ID, err = c.UserID(ctx, in, who.Name); err != nil {
		return d, err
	}
	sessions, err := c.SessionsOf(ctx, in, who.Name)
	if err != nil {
		return d, err
	}
	d.Sessions = len(sessions)
	for _, kind := range wire.DeviceKinds() {
		some, err := c.Devices(ctx, in, who.Name, kind)
		if err != nil && !client.IsStatus(err, http.StatusNotFound) { // which is what a member of an earlier release says
			return d, err
		}
		for _, one := range some {
			shown := userDevice{Kind: kind, ID: one.ID, Name: one.Called()}
			if used := one.Used(); !used.IsZero() {
				shown.LastUsed = used.UTC().Format(time.RFC3339)
			}
			if one.RecoveryCodesLeft != nil {
				shown.RecoveryCodes = *one.RecoveryCodesLeft
			}
			d.Devices = append(d.Devices, shown)
		}
	}
	return d, nil
}

// describe writes a user for people.
func describe(env Env, d userDetails) error {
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
	line("sessions", strconv.Itoa(d.Sessions))
	for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
		line(name, strings.Join(d.Attributes[name], ", "))
	}
	if err := t.Flush(); err != nil || len(d.Devices) == 0 {
		return err
	}
	fmt.Fprintln(env.Stdout)
	return command.List(env, false, d.Devices, []string{"DEVICE", "KIND", "NAME", "LAST USED", "RECOVERY CODES"}, func(one userDevice) []string {
		return []string{one.ID, string(one.Kind), one.Name, one.LastUsed, strconv.Itoa(one.RecoveryCodes)}
	})
}
