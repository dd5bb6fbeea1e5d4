package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
)

func newUsersInviteCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "invite NAME", Short: "Invite a user to choose a password or a passkey", Args: command.RequireArgs("NAME"),
		Long: `Email a link with which a user chooses a first password or passkey. The link works once.
With --email, the user is created if necessary. An existing user must have neither a password
nor a passkey, as after an import without passwords.

To resend an invitation, run the command again. The previous link then stops working.

If the server has no SMTP server or the user has no email address, the command prints the link
for you to pass on.`,
	}
	var options wire.InvitationRequest
	fs := cmd.Flags()
	email := fs.String("email", "", "create the user with this email `address` if the user does not exist")
	validFor := fs.Duration("valid-for", 7*24*time.Hour, "how long the link is valid, such as 12h or 30d; at most 90d")
	fs.StringVar(&options.Goto, "goto", "", "`URL` of the application to open afterwards")
	fs.StringVar(&options.Locale, "locale", "", "`language` of the email, such as de (default: the user's, then the realm's)")
	fs.BoolVar(&options.ReturnLink, "print-link", false, "print the link instead of emailing it")
	revoke := fs.Bool("revoke", false, "revoke the user's invitation")
	status := fs.Bool("status", false, "show whether the user has a pending invitation, and whether its email was sent")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *validFor < time.Second {
			return command.UsageErrorf("--valid-for must be a positive duration, such as 12h or 30d")
		}
		if invites := slices.ContainsFunc([]string{"email", "valid-for", "goto", "locale", "print-link"}, fs.Changed); *revoke && *status || (*revoke || *status) && invites {
			return command.UsageErrorf("--revoke and --status cannot be combined with each other or with the options of an invitation")
		}
		if *email != "" {
			var err error
			if *email, err = parseEmailFlag(*email); err != nil {
				return err
			}
		}
		options.ValidForSeconds = int64(*validFor / time.Second)
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			switch {
			case *revoke:
				if err := c.RevokeInvitation(ctx, realm, args[0]); err != nil {
					return explainInvitationError(ctx, c, "revoke", wire.User{Realm: realm, Name: args[0]}, err)
				}
				fmt.Fprintf(env.Stderr, "%s: invitation revoked\n", command.Printable(args[0]))
				return nil
			case *status:
				invitation, err := c.Invitation(ctx, realm, args[0])
				if err != nil {
					return explainInvitationError(ctx, c, "read", wire.User{Realm: realm, Name: args[0]}, err)
				}
				fmt.Fprintf(env.Stdout, "pending until %s\n", invitation.Expires.Format(time.RFC3339))
				if invitation.EmailError != "" {
					fmt.Fprintf(env.Stdout, "email %s: %s\n", invitation.EmailState, command.Printable(invitation.EmailError))
				} else if invitation.EmailState != "" {
					fmt.Fprintf(env.Stdout, "email %s\n", invitation.EmailState)
				}
				return nil
			}
			return inviteUser(ctx, env, c, wire.User{Realm: realm, Name: args[0]}, *email, options)
		})
	}
	return cmd
}

// explainInvitationError describes why an action on a user's invitation failed. The server responds
// with 404 both if the user has no invitation and if there is no such user.
func explainInvitationError(ctx context.Context, c *client.Client, action string, user wire.User, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		if _, userErr := c.User(ctx, user.Realm, user.Name); client.IsStatus(userErr, http.StatusNotFound) {
			return fmt.Errorf(`there is no user %q in realm %s; check --realm, or list the users with "sojourn users list"`, user.Name, user.Realm)
		}
	}
	return fmt.Errorf("%s the invitation of %s in realm %s: %w", action, user.Name, user.Realm, err)
}

// inviteUser invites a user, and prints where the link went. With an email address, it also creates
// the user if necessary.
func inviteUser(ctx context.Context, env Env, c *client.Client, user wire.User, email string, options wire.InvitationRequest) error {
	var invitation wire.Invitation
	var added bool
	var err error
	if email == "" {
		invitation, err = c.InviteUser(ctx, user.Realm, user.Name, options)
	} else {
		invitation, added, err = users.InviteByEmail(ctx, c, user.Realm, wire.User{Name: user.Name, Attributes: map[string][]string{"mail": {email}}}, options)
	}
	if added {
		fmt.Fprintf(env.Stderr, "added %s to realm %s\n", command.Printable(user.Name), user.Realm)
	}
	if errors.Is(err, users.ErrOtherEmail) {
		err = fmt.Errorf(`%w; choose another name, or change the address with "sojourn users set"`, err)
	}
	isUnknown := email == "" && client.IsStatus(err, http.StatusNotFound)
	switch name, until := command.Printable(user.Name), invitation.Expires.Format(time.RFC3339); {
	case isUnknown && strings.Contains(user.Name, "@"):
		return fmt.Errorf(`there is no user named %q in realm %s; find the name with "sojourn users list --email ADDRESS", or pass --email ADDRESS to create the user`, user.Name, user.Realm)
	case isUnknown:
		return fmt.Errorf("there is no user %q in realm %s; check --realm, or pass --email ADDRESS to create the user", user.Name, user.Realm)
	case err != nil:
		return fmt.Errorf("invite %s to realm %s: %w", user.Name, user.Realm, err)
	case invitation.Link == "":
		fmt.Fprintf(env.Stderr, "%s: invitation queued for %s, valid until %s\n", name, command.Printable(invitation.EmailedTo), until)
	default:
		if !options.ReturnLink {
			fmt.Fprintf(env.Stderr, "%s: the user has no valid email address, or the server has no SMTP server\n", name)
		}
		fmt.Fprintf(env.Stderr, "%s: no email was sent; give this link only to the user, it is valid until %s\n", name, until)
		fmt.Fprintln(env.Stdout, invitation.Link)
	}
	return nil
}
