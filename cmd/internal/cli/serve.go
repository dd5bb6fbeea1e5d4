package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/cmd/internal/secret"
)

// serveEvent is what a line on stdout tells, as JSON.
type serveEvent struct {
	// Event is "listening" when the ports are bound, "ready" when the member
	// answers.
	Event string `json:"event"`
	Name  string `json:"name"`
	// HTTP and Cluster are HOST:PORT, with the ports that the kernel chose for
	// port 0. Cluster is what other members are told; a member alone has none.
	HTTP    string `json:"http"`
	Cluster string `json:"cluster,omitempty"`
	// With --dev the ready line says how to log in.
	Realm    string `json:"realm,omitempty"`
	Journey  string `json:"journey,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
}

func (e serveEvent) say(w io.Writer) error {
	if err := json.NewEncoder(w).Encode(e); err != nil {
		return fmt.Errorf("print the %s line: %w", e.Event, err)
	}
	return nil
}

// devSecret is the secret's file in the data folder of "serve --dev".
const devSecret = "secret"

// serveCommand is the command "serve".
func serveCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "serve", Short: "Run the server",
		Long: `Run the server, either alone or as one member of a cluster.

SIGTERM or SIGINT starts a graceful shutdown, which lets running requests finish. A second
signal stops the server immediately.

The server prints two JSON lines on standard output. The "listening" line means that the
server's ports are bound, and the "ready" line means that the server accepts requests:

  {"event":"listening","name":"m1","http":"127.0.0.1:8080"}
  {"event":"ready","name":"m1","http":"127.0.0.1:8080"}

On a cluster member, the "listening" and "ready" lines also have the field "cluster". Until
a starting member prints "ready", the member looks for the other members and responds to
requests with 503.

To bootstrap a cluster, start its members with --join and --expect. The value of --expect
must be the same on all initial members, and more than half of the planned cluster size. To
add a member to an existing cluster, pass --join without --expect.`,
		Args: command.Wants(),
	}
	flags := addConfigFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := flags.judged(env)
		if err != nil {
			return err
		}
		return serve(cmd.Context(), env, loaded.Config)
	}
	return cmd
}

func serve(ctx context.Context, env command.Env, c config.Config) (err error) {
	if c.Name == "" {
		if c.Name, err = os.Hostname(); err != nil {
			return fmt.Errorf("read the host name: %w; set the member's name with --name", err)
		}
	}
	temporary := c.Dev && c.Data == ""
	if temporary {
		if c.Data, err = os.MkdirTemp("", "sojourn-dev-"); err != nil {
			return fmt.Errorf("create a temporary directory: %w", err)
		}
		defer func() { err = errors.Join(err, os.RemoveAll(c.Data)) }()
	}
	master, err := servingSecret(&c)
	if err != nil {
		return err
	}
	member := daemon.Config{Config: c, Secret: master, Log: newLog(env.Stderr, c.Log)}
	if c.Dev {
		member.Mails = env.Stderr
	}
	limitMemory(env, memlimit.FromCgroup, member.Log)
	gatherTimers()
	build := readVersion()
	member.Build.Version, member.Build.Revision, member.Build.Date = build.Version, build.Revision, build.Date
	d, err := daemon.New(ctx, member)
	if err != nil {
		return err
	}
	said := serveEvent{Event: "listening", Name: c.Name, HTTP: d.Addr().String(), Cluster: d.ClusterAddr()}
	if err := said.say(env.Stdout); err != nil {
		return errors.Join(err, d.Close())
	}
	manager := notifier(env, member.Log)
	manager(systemdWaiting)
	defer context.AfterFunc(ctx, func() { manager(systemdLeaving) })()
	return runMember(ctx, d, func(ctx context.Context) error {
		said.Event = "ready"
		if c.Dev {
			demo, err := d.Seed(ctx)
			if err != nil {
				return err
			}
			said.Realm, said.Journey, said.User, said.Password = demo.Realm, demo.Journey, demo.User, demo.Password
			welcome(env.Stderr, c, temporary, said)
		}
		// Reading a log takes some 16 MiB for a moment. Left to itself the
		// collector would wait until requests have made as much garbage again.
		debug.FreeOSMemory()
		manager(systemdReady)
		return said.say(env.Stdout)
	})
}

// notifier tells systemd how the member does, if it has asked. One that cannot be told
// is no reason to stop: the variable may be a leftover of another service.
func notifier(env command.Env, log *slog.Logger) func(state string) {
	socket := env.Getenv(systemdVariable)
	return func(state string) {
		if err := notifySystemd(context.Background(), socket, state); err != nil {
			log.Warn("cannot report the service status to systemd: check NOTIFY_SOCKET", "err", err)
		}
	}
}

// running is a member whose ports are bound.
type running interface {
	// Run serves until ctx ends; Await returns when it answers, or ctx ends.
	Run(ctx context.Context) error
	Await(ctx context.Context) error
}

// runMember runs a member until ctx ends, and calls ready when it answers. When it ends
// before, Run says why; when ready fails, it is stopped.
func runMember(ctx context.Context, d running, ready func(context.Context) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() {
		defer stop()
		ended <- d.Run(ctx)
	}()
	err := d.Await(ctx)
	if err == nil {
		err = ready(ctx)
	}
	switch {
	case ctx.Err() != nil:
		err = nil
	case err != nil:
		stop()
	}
	return errors.Join(err, <-ended)
}

// servingSecret finds the member's secret. With --dev and none given, one is
// kept in the data folder, so that a second run with the same folder can read
// what the first one wrote; c then names the file.
func servingSecret(c *config.Config) (secret.Secret, error) {
	switch {
	case c.Secret != "":
		return command.ParseSecret("SOJOURN_SECRET", []byte(c.Secret))
	case c.SecretFile == "" && c.Dev:
		if err := os.MkdirAll(c.Data, 0o700); err != nil {
			return secret.Secret{}, fmt.Errorf("create the data directory: %w", err)
		}
		c.SecretFile = filepath.Join(c.Data, devSecret)
		if err := command.WriteSecret(c.SecretFile); err != nil && !errors.Is(err, fs.ErrExist) {
			return secret.Secret{}, err
		}
	}
	return command.ReadSecret(c.SecretFile, c.SecretShared)
}

func newLog(w io.Writer, c config.Log) *slog.Logger {
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.Level)); err != nil {
		panic(fmt.Sprintf("log level %q was not validated: %v", c.Level, err))
	}
	options := &slog.HandlerOptions{Level: level}
	if c.Format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}

// welcome tells a newcomer what is needed, in at most ten lines.
func welcome(w io.Writer, c config.Config, temporary bool, r serveEvent) {
	base := "http://" + r.HTTP + c.HTTP.Path
	_, port, _ := net.SplitHostPort(r.HTTP) // to browsers localhost and 127.0.0.1 are two sites, and passkeys need a name
	kept := "stored in " + c.Data
	if temporary {
		kept = "in " + c.Data + " and deleted on exit"
	}
	fmt.Fprintf(w, `Sojourn is running in development mode at %s. Data is %s.
User %s with password %s, journey %s in realm %s. Log in at http://localhost:%s%s/XUI/, or:

  curl -X POST -H 'X-OpenAM-Username: %s' -H 'X-OpenAM-Password: %s' %s/json/authenticate

Administer: sojourn users list --server %s --secret %s
The login URL has the name localhost because passkeys do not work with an IP address.
Stop with Ctrl-C.
`, base, kept, r.User, r.Password, r.Journey, r.Realm, port, c.HTTP.Path, r.User, r.Password, base, base, c.SecretFile)
}

// limitMemory has the collector of garbage keep to what the container may use, as
// limit tells, unless GOMEMLIMIT is set: it would see no reason to hurry before the
// kernel ends the process.
func limitMemory(env command.Env, limit memlimit.Provider, log *slog.Logger) {
	const variable = "GOMEMLIMIT"
	if set := env.Getenv(variable); set != "" {
		log.Info("using the memory limit from GOMEMLIMIT", "limit", set)
		return
	}
	most, err := limit()
	if err != nil {
		if !errors.Is(err, memlimit.ErrNoLimit) {
			log.Info("cannot detect the memory limit: set "+variable+" if memory is limited", "err", err)
		}
		return
	}
	goal := int64(most - memoryRoom(most)) //nolint:gosec // no machine has as much
	debug.SetMemoryLimit(goal)
	log.Info("using the container's memory limit", "container", most, "limit", goal)
}

// memoryRoom is left to what the collector does not count, such as files in memory:
// a tenth, but 64 MiB where that is not more than a quarter.
func memoryRoom(most uint64) uint64 { return min(max(most/10, 64<<20), most/4) }
