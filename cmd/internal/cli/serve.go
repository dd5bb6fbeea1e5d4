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

// serveEvent is a startup event, which "sojourn serve" prints as one JSON line on standard output.
type serveEvent struct {
	// Event is "listening" once the ports are bound, and "ready" once the member serves requests.
	Event string `json:"event"`
	Name  string `json:"name"`
	// HTTP and Cluster are addresses as HOST:PORT, with port 0 replaced by the port that the kernel
	// chose. Cluster is the address advertised to other members, and is empty for a single server.
	HTTP    string `json:"http"`
	Cluster string `json:"cluster,omitempty"`
	// With --dev, the "ready" event also contains the demo user's realm, journey and credentials.
	Realm    string `json:"realm,omitempty"`
	Journey  string `json:"journey,omitempty"`
	User     string `json:"user,omitempty"`
	Password string `json:"password,omitempty"`
}

func (e serveEvent) writeJSONLine(w io.Writer) error {
	if err := json.NewEncoder(w).Encode(e); err != nil {
		return fmt.Errorf("print the %s line: %w", e.Event, err)
	}
	return nil
}

// devSecretFileName is the name of the cluster secret file that "serve --dev" creates in the data
// directory.
const devSecretFileName = "secret"

func newServeCommand(env command.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "serve", Short: "Run the server",
		Long: `Run the server, either alone or as one member of a cluster.

SIGTERM or SIGINT starts a graceful shutdown, which lets running requests finish. A second
signal stops the server immediately.

The server prints two JSON lines on standard output, one when its ports are bound and one
when it accepts requests:

  {"event":"listening","name":"m1","http":"127.0.0.1:8080"}
  {"event":"ready","name":"m1","http":"127.0.0.1:8080"}

In a cluster, both lines also have the field "cluster". Until a member is ready, it looks
for the other members and responds to requests with 503. A standby member becomes ready only
after its site is promoted.

After a failure, the exit code is 1. So that a service manager can avoid restarts with an
invalid configuration, the variable RESTART_EXIT_STATUS sets another code for all other
failures.

To bootstrap a cluster, start its members with --join and --expect. The value of --expect
must be the same on all initial members, and more than half of the planned cluster size. To
add a member to an existing cluster, pass --join without --expect.`,
		Args: command.RequireArgs(),
	}
	flags := addConfigFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		loaded, err := flags.loadAndValidate(env)
		if err != nil {
			return err
		}
		return markRestartable(env, serve(cmd.Context(), env, loaded.Config))
	}
	return cmd
}

// serve starts a member with configuration c and runs it until ctx is canceled. It reports the
// member's startup on standard output and to systemd.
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
	clusterSecret, err := loadClusterSecret(&c)
	if err != nil {
		return err
	}
	daemonConfig := daemon.Config{Config: c, Secret: clusterSecret, Log: newLogger(env.Stderr, c.Log)}
	if c.Dev {
		daemonConfig.MailOutput = env.Stderr
	}
	setMemoryLimit(env, memlimit.FromCgroup, daemonConfig.Log)
	setTimerSlack()
	build := readVersion()
	daemonConfig.Build.Version, daemonConfig.Build.Revision, daemonConfig.Build.Date = build.Version, build.Revision, build.Date
	d, err := daemon.New(ctx, daemonConfig)
	if err != nil {
		return err
	}
	event := serveEvent{Event: "listening", Name: c.Name, HTTP: d.Addr().String(), Cluster: d.ClusterAddr()}
	if err := event.writeJSONLine(env.Stdout); err != nil {
		return errors.Join(err, d.Close())
	}
	notify := newSystemdNotifier(env, daemonConfig.Log)
	if d.IsStandby() { // otherwise "systemctl start" would wait for the promotion
		notify(systemdStandby)
	} else {
		notify(systemdStarting)
	}
	defer context.AfterFunc(ctx, func() { notify(systemdStopping) })()
	return runMember(ctx, d, func(ctx context.Context) error {
		event.Event = "ready"
		if c.Dev {
			demo, err := d.Seed(ctx)
			if err != nil {
				return err
			}
			event.Realm, event.Journey, event.User, event.Password = demo.Realm, demo.Journey, demo.User, demo.Password
			printDevWelcome(env.Stderr, c, temporary, event)
		}
		// Reading the raft log at startup briefly needs about 16 MiB. Release that memory now;
		// otherwise the garbage collector would wait until requests have allocated as much again.
		debug.FreeOSMemory()
		notify(systemdReady)
		return event.writeJSONLine(env.Stdout)
	})
}

// newSystemdNotifier returns a function that reports the server's state to systemd if NOTIFY_SOCKET
// is set. A failure is only logged, because the variable may have been inherited from another
// service.
func newSystemdNotifier(env command.Env, log *slog.Logger) func(state string) {
	socket := env.Getenv(envNotifySocket)
	return func(state string) {
		if err := notifySystemd(context.Background(), socket, state); err != nil {
			log.Warn("cannot report the service status to systemd: check NOTIFY_SOCKET", "err", err)
		}
	}
}

// memberRunner is a member whose ports are bound and that is ready to be run.
type memberRunner interface {
	// Run serves requests until ctx is canceled. Await blocks until the member is ready to serve
	// requests or ctx is canceled.
	Run(ctx context.Context) error
	WaitReady(ctx context.Context) error
}

// runMember runs a member until ctx is canceled, and calls onReady once the member serves requests.
// If the member stops earlier, runMember returns the error from Run. If onReady fails, the member
// is stopped.
func runMember(ctx context.Context, runner memberRunner, onReady func(context.Context) error) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	runErr := make(chan error, 1)
	go func() {
		defer stop()
		runErr <- runner.Run(ctx)
	}()
	err := runner.WaitReady(ctx)
	if err == nil {
		err = onReady(ctx)
	}
	switch {
	case ctx.Err() != nil:
		err = nil
	case err != nil:
		stop()
	}
	return errors.Join(err, <-runErr)
}

// loadClusterSecret returns the cluster secret that c specifies. With --dev and no secret, it
// creates or reuses a secret file in the data directory, so that the data stays readable after a
// restart, and sets c.SecretFile to that file.
func loadClusterSecret(c *config.Config) (secret.Secret, error) {
	switch {
	case c.Secret != "":
		return command.ParseSecret("SOJOURN_SECRET", []byte(c.Secret))
	case c.SecretFile == "" && c.Dev:
		if err := os.MkdirAll(c.Data, 0o700); err != nil {
			return secret.Secret{}, fmt.Errorf("create the data directory: %w", err)
		}
		c.SecretFile = filepath.Join(c.Data, devSecretFileName)
		if err := command.CreateSecretFile(c.SecretFile); err != nil && !errors.Is(err, fs.ErrExist) {
			return secret.Secret{}, err
		}
	}
	return command.ReadSecret(c.SecretFile, c.SecretShared)
}

func newLogger(w io.Writer, c config.Log) *slog.Logger {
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

// printDevWelcome prints the getting-started message of "serve --dev", with the login URL and the
// demo credentials. The message must not exceed ten lines.
func printDevWelcome(w io.Writer, c config.Config, tempDataDir bool, event serveEvent) {
	base := "http://" + event.HTTP + c.HTTP.Path
	_, port, _ := net.SplitHostPort(event.HTTP) // the login URL uses localhost, because passkeys do not work with an IP address
	dataNote := "stored in " + c.Data
	if tempDataDir {
		dataNote = "in " + c.Data + " and deleted on exit"
	}
	fmt.Fprintf(w, `Sojourn is running in development mode at %s. Data is %s.
User %s with password %s, journey %s in realm %s. Log in at http://localhost:%s%s/XUI/, or:

  curl -X POST -H 'X-OpenAM-Username: %s' -H 'X-OpenAM-Password: %s' %s/json/authenticate

Admin console: http://localhost:%s%s/operate (user %s, same password)
Administer: sojourn users list --server %s --secret %s
The login URL has the name localhost because passkeys do not work with an IP address.
Stop with Ctrl-C.
`, base, dataNote, event.User, event.Password, event.Journey, event.Realm, port, c.HTTP.Path, event.User, event.Password, base,
		port, c.HTTP.Path, daemon.DemoAdmin, base, c.SecretFile)
}

// setMemoryLimit sets the Go runtime's soft memory limit somewhat below the container limit that
// detectLimit returns, unless GOMEMLIMIT is set. Without a limit, the garbage collector could let
// the heap grow until the kernel kills the process.
func setMemoryLimit(env command.Env, detectLimit memlimit.Provider, log *slog.Logger) {
	const variable = "GOMEMLIMIT"
	if set := env.Getenv(variable); set != "" {
		log.Info("using the memory limit from GOMEMLIMIT", "limit", set)
		return
	}
	containerLimit, err := detectLimit()
	if err != nil {
		if !errors.Is(err, memlimit.ErrNoLimit) {
			log.Info("cannot detect the memory limit: set "+variable+" if memory is limited", "err", err)
		}
		return
	}
	softLimit := int64(containerLimit - memoryHeadroom(containerLimit)) //nolint:gosec // no real memory limit overflows int64
	debug.SetMemoryLimit(softLimit)
	log.Info("using the container's memory limit", "container", containerLimit, "limit", softLimit)
}

// memoryHeadroom returns how much of the container's memory to reserve for uses that the Go runtime
// does not count, such as cached files. The reserve is 10% of the limit or 64 MiB, whichever is
// larger, but at most 25% of the limit.
func memoryHeadroom(containerLimit uint64) uint64 {
	return min(max(containerLimit/10, 64<<20), containerLimit/4)
}
