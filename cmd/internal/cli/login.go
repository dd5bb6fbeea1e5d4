package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// loginCommand is the command "login".
func loginCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "login", Short: "Log in to run commands with your own account",
		Long: `Log in to a server with the same journey as the realm's login page. Later commands run
with your account and your role, until the session expires or you run "sojourn logout".

Your session token is saved in a file that only you can read. The server and realm of your
last login become the defaults for later commands, including "sojourn login".

A cluster secret from --secret, --config, SOJOURN_SECRET or SOJOURN_SECRET_FILE takes
precedence over your session. Your session takes precedence over SOJOURN_CONFIG.`,
		Args: command.Wants(),
	}
	member := command.AddServer(env, cmd)
	flags := cmd.Flags()
	var wanted command.Login
	flags.StringVar(&wanted.Realm, "realm", "", "realm `path` of your account, such as /alpha")
	flags.StringVar(&wanted.Journey, "journey", "", "`name` of the journey to log in with (default: the realm's default journey)")
	flags.StringVar(&wanted.User, "user", "", "your user `name`")
	stdin := passwordFlag(cmd)
	status := flags.Bool("status", false, "show the current login instead of logging in")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *status {
			return loginStatus(cmd.Context(), env, member)
		}
		earlier, err := env.Logins().Of(member.URL())
		if err != nil && !errors.Is(err, command.ErrExposed) {
			return err
		}
		asked := visitor{env: env, terminal: command.NewTerminal(env), user: wanted.User}
		if wanted.Realm == "" || wanted.Realm == earlier.Realm {
			wanted.Realm, wanted.Journey = cmp.Or(earlier.Realm, "/"), cmp.Or(wanted.Journey, earlier.Journey)
			asked.known = earlier.User
		}
		if wanted.Realm, err = command.Realm(wanted.Realm); err != nil {
			return err
		}
		if *stdin {
			if asked.password, err = readPassword(cmd.Context(), env); err != nil {
				return err
			}
		} else if asked.terminal == nil {
			return command.Misuse("cannot prompt without a terminal: pass --user NAME and --password-stdin")
		}
		return logIn(cmd.Context(), member, wanted, earlier, &asked)
	}
	return cmd
}

// logIn logs somebody in, and keeps that in the place of an earlier login.
func logIn(ctx context.Context, member *command.Member, wanted, earlier command.Login, who *visitor) error {
	c, err := member.Client(client.Config{}, "your password")
	if err != nil {
		return err
	}
	defer c.Close()
	info, err := c.ServerInfo(ctx, wanted.Realm)
	if err != nil {
		return member.Explain(ctx, fmt.Errorf("log in: %w", err))
	}
	fmt.Fprintf(who.env.Stderr, "Logging in at %s, realm %s\n", member.URL(), wanted.Realm)
	done, err := c.Login(ctx, client.Journey{Realm: wanted.Realm, Tree: wanted.Journey}, func(step *wire.Step) error { return who.answer(ctx, step) })
	switch {
	case ctx.Err() != nil:
		return command.ErrGivenUp
	case client.IsStatus(err, http.StatusUnauthorized) && who.lacks != "":
		return fmt.Errorf("log in: %w: %w", err, &lackError{who.lacks})
	case client.IsStatus(err, http.StatusUnauthorized):
		return fmt.Errorf("log in: %w", err)
	case client.IsStatus(err, http.StatusBadRequest) && wanted.Journey != "":
		return fmt.Errorf("log in: %w; check that realm %s has a journey named %s", err, wanted.Realm, wanted.Journey)
	case errors.Is(err, command.ErrGivenUp), errors.As(err, new(*lackError)):
		return err
	case err != nil:
		return member.Explain(ctx, fmt.Errorf("log in: %w", err))
	case done.TokenID == "":
		return errors.New("log in: the journey succeeded but created no session: choose another one with --journey")
	}
	session, err := c.Info(ctx, done.TokenID)
	if err != nil {
		return fmt.Errorf("log in: %w", err)
	}
	is := command.Login{
		Server: member.URL(), Realm: session.Realm, Journey: wanted.Journey, User: session.Username,
		At: time.Now(), Cookie: info.CookieName, Session: done.TokenID,
	}
	if err := who.env.Logins().Keep(is); err != nil {
		_, ended := c.Logout(ctx, is.Session) // nobody could use it
		return errors.Join(err, ended)
	}
	if earlier.Session != "" {
		_, _ = c.Logout(ctx, earlier.Session) // most often it has ended
	}
	fmt.Fprintf(who.env.Stderr, "Logged in as %s%s\n", is.Who(), until(session))
	if name := who.env.SecretVariable(); name != "" {
		fmt.Fprintf(who.env.Stderr, "warning: %s is set, so commands use the cluster secret; unset it to use your session\n", name)
	}
	return nil
}

// until is when a session ends at the latest.
func until(session wire.SessionInfo) string {
	if session.MaxSessionExpirationTime.IsZero() || session.MaxSessionExpirationTime.Year() == 9999 {
		return ""
	}
	return ", until " + session.MaxSessionExpirationTime.Local().Format(time.DateTime)
}

// loginStatus says who is logged in.
func loginStatus(ctx context.Context, env command.Env, member *command.Member) error {
	is, err := env.Logins().Of(member.URL())
	if err != nil {
		return err
	}
	if is.Session == "" {
		return fmt.Errorf("you are not logged in at %s: run \"sojourn login\"", member.URL())
	}
	c, err := member.Client(client.Config{Cookie: is.Cookie}, "your session")
	if err != nil {
		return err
	}
	defer c.Close()
	session, err := c.Info(ctx, is.Session)
	if client.IsStatus(err, http.StatusUnauthorized) {
		return command.ErrEnded
	}
	if err != nil {
		return member.Explain(ctx, err)
	}
	_, err = fmt.Fprintf(env.Stdout, "%s at %s%s\n", is.Who(), is.Server, until(session))
	return err
}

// logoutCommand is the command "logout".
func logoutCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "logout", Short: "Log out and end your session", Args: command.Wants(),
		Long: `End the session that "sojourn login" created, and delete the session token from this
machine.`,
	}
	member := command.AddServer(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		is, err := env.Logins().Of(member.URL())
		if err != nil && !errors.Is(err, command.ErrExposed) {
			return err
		}
		if is.Session == "" {
			fmt.Fprintf(env.Stderr, "you were not logged in at %s\n", member.URL())
			return nil
		}
		was := is.Session
		is.Session = ""
		if err := env.Logins().Keep(is); err != nil {
			return err
		}
		c, err := member.Client(client.Config{Cookie: is.Cookie}, "your session")
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := c.Logout(cmd.Context(), was); err != nil && !client.IsStatus(err, http.StatusUnauthorized) {
			return member.Explain(cmd.Context(), fmt.Errorf("you are logged out on this machine, but the session could not be ended on the server: %w", err))
		}
		fmt.Fprintf(env.Stderr, "logged out from %s\n", is.Server)
		return nil
	}
	return cmd
}
