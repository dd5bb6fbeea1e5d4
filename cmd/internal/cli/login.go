package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newLoginCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "login", Short: "Log in to run commands with your own account",
		Long: `Log in to a server with the same journey as the realm's login page. Later commands run
with your account and your role, until the session expires or you run "sojourn logout".

Your session token is saved in a file that only you can read. The server and realm of your
last login become the defaults for later commands, including "sojourn login".

A cluster secret from --secret, --config, SOJOURN_SECRET or SOJOURN_SECRET_FILE takes
precedence over your session, but one from SOJOURN_CONFIG does not.
For scripts, prefer a service client in SOJOURN_CLIENT_ID, which also takes precedence.`,
		Args: command.RequireArgs(),
	}
	member := command.AddServerFlags(env, cmd)
	flags := cmd.Flags()
	var wanted command.SavedLogin
	flags.StringVar(&wanted.Realm, "realm", "", "realm `path` of your account, such as /alpha")
	flags.StringVar(&wanted.Journey, "journey", "", "`name` of the journey to log in with (default: the realm's default journey)")
	flags.StringVar(&wanted.User, "user", "", "your user `name`")
	stdin := addPasswordStdinFlag(cmd)
	status := flags.Bool("status", false, "show the current login instead of logging in")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *status {
			return printLoginStatus(cmd.Context(), env, member)
		}
		previous, err := env.LoginStore().Load(member.URL())
		if err != nil && !errors.Is(err, command.ErrSessionExposed) {
			return err
		}
		prompter := loginPrompter{env: env, terminal: command.NewTerminal(env), user: wanted.User}
		if wanted.Realm == "" || wanted.Realm == previous.Realm {
			wanted.Realm, wanted.Journey = cmp.Or(previous.Realm, "/"), cmp.Or(wanted.Journey, previous.Journey)
			prompter.lastUser = previous.User
		}
		if wanted.Realm, err = command.ParseRealmFlag(wanted.Realm); err != nil {
			return err
		}
		if *stdin {
			if prompter.password, err = readPassword(cmd.Context(), env); err != nil {
				return err
			}
		} else if prompter.terminal == nil {
			return command.UsageErrorf("cannot prompt without a terminal: pass --user NAME and --password-stdin")
		}
		return logIn(cmd.Context(), member, wanted, previous, &prompter)
	}
	return cmd
}

// logIn logs the user in on the terminal, through the realm and journey that the parameter wanted
// specifies. prompter supplies the user's input. On success, logIn saves the new session for later
// commands and logs out the previously saved session.
func logIn(ctx context.Context, member *command.Member, wanted, previous command.SavedLogin, prompter *loginPrompter) error {
	c, err := member.NewClient(client.Config{}, "your password")
	if err != nil {
		return err
	}
	defer c.Close()
	info, err := c.ServerInfo(ctx, wanted.Realm)
	if err != nil {
		return member.ExplainError(ctx, fmt.Errorf("log in: %w", err))
	}
	fmt.Fprintf(prompter.env.Stderr, "Logging in at %s, realm %s\n", member.URL(), wanted.Realm)
	query := url.Values{"requireMfa": {"enrolled"}} // a role needs the second factor, even if the journey skips it
	result, err := c.Login(ctx, client.Journey{Realm: wanted.Realm, Tree: wanted.Journey, Query: query}, func(step *wire.Step) error { return prompter.answerStep(ctx, step) })
	switch {
	case ctx.Err() != nil:
		return command.ErrPromptCanceled
	case client.IsStatus(err, http.StatusUnauthorized) && prompter.unsupported != "":
		return fmt.Errorf("log in: %w: %w", err, &unsupportedStepError{prompter.unsupported})
	case client.IsStatus(err, http.StatusUnauthorized):
		return fmt.Errorf("log in: %w", err)
	case client.IsStatus(err, http.StatusBadRequest) && wanted.Journey != "":
		return fmt.Errorf("log in: %w; check that realm %s has a journey named %s", err, wanted.Realm, wanted.Journey)
	case errors.Is(err, command.ErrPromptCanceled), errors.As(err, new(*unsupportedStepError)):
		return err
	case err != nil:
		return member.ExplainError(ctx, fmt.Errorf("log in: %w", err))
	case result.TokenID == "":
		return errors.New("log in: the journey succeeded but created no session: choose another one with --journey")
	}
	session, err := c.Info(ctx, result.TokenID)
	if err != nil {
		return fmt.Errorf("log in: %w", err)
	}
	saved := command.SavedLogin{
		Server: member.URL(), Realm: session.Realm, Journey: wanted.Journey, User: session.Username,
		At: time.Now(), Cookie: info.CookieName, Session: result.TokenID,
	}
	if err := prompter.env.LoginStore().Save(saved); err != nil {
		_, logoutErr := c.Logout(ctx, saved.Session) // the session could not be saved, so end it on the server
		return errors.Join(err, logoutErr)
	}
	if previous.Session != "" {
		_, _ = c.Logout(ctx, previous.Session) // best effort: the previous session has usually expired already
	}
	fmt.Fprintf(prompter.env.Stderr, "Logged in as %s%s\n", saved.DisplayName(), formatSessionExpiry(session))
	if prompter.env.Getenv(command.EnvClientID) != "" {
		fmt.Fprintf(prompter.env.Stderr, "warning: %s is set, so commands run as that client; unset it to use your session\n", command.EnvClientID)
	} else if name := prompter.env.SecretVariable(); name != "" {
		fmt.Fprintf(prompter.env.Stderr, "warning: %s is set, so commands use the cluster secret; unset it to use your session\n", name)
	}
	return nil
}

// formatSessionExpiry returns ", until TIME" with the session's maximum expiry time, or "" if the
// session does not expire.
func formatSessionExpiry(session wire.SessionInfo) string {
	if session.MaxSessionExpirationTime.IsZero() || session.MaxSessionExpirationTime.Year() == 9999 {
		return ""
	}
	return ", until " + session.MaxSessionExpirationTime.Local().Format(time.DateTime)
}

// printLoginStatus verifies the saved session with the server, and prints the user, the server and
// the session's expiry time.
func printLoginStatus(ctx context.Context, env command.Env, member *command.Member) error {
	saved, err := env.LoginStore().Load(member.URL())
	if err != nil {
		return err
	}
	if saved.Session == "" {
		return fmt.Errorf("you are not logged in at %s: run \"sojourn login\"", member.URL())
	}
	c, err := member.NewClient(client.Config{Cookie: saved.Cookie}, "your session")
	if err != nil {
		return err
	}
	defer c.Close()
	session, err := c.Info(ctx, saved.Session)
	if client.IsStatus(err, http.StatusUnauthorized) {
		return command.ErrSessionEnded
	}
	if err != nil {
		return member.ExplainError(ctx, err)
	}
	_, err = fmt.Fprintf(env.Stdout, "%s at %s%s\n", saved.DisplayName(), saved.Server, formatSessionExpiry(session))
	return err
}

func newLogoutCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "logout", Short: "Log out and end your session", Args: command.RequireArgs(),
		Long: `End the session that "sojourn login" created, and delete the session token from this
machine.`,
	}
	member := command.AddServerFlags(env, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		saved, err := env.LoginStore().Load(member.URL())
		if err != nil && !errors.Is(err, command.ErrSessionExposed) {
			return err
		}
		if saved.Session == "" {
			fmt.Fprintf(env.Stderr, "you were not logged in at %s\n", member.URL())
			return nil
		}
		token := saved.Session
		saved.Session = ""
		if err := env.LoginStore().Save(saved); err != nil {
			return err
		}
		c, err := member.NewClient(client.Config{Cookie: saved.Cookie}, "your session")
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := c.Logout(cmd.Context(), token); err != nil && !client.IsStatus(err, http.StatusUnauthorized) {
			return member.ExplainError(cmd.Context(), fmt.Errorf("you are logged out on this machine, but the session could not be ended on the server: %w", err))
		}
		fmt.Fprintf(env.Stderr, "logged out from %s\n", saved.Server)
		return nil
	}
	return cmd
}
