package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Config specifies the cluster that Start runs.
type Config struct {
	// Binary is the path of the sojourn executable, which is run as "Binary serve ...".
	Binary string
	// PreviousBinary, if set, is an executable that every second member runs instead of Binary.
	PreviousBinary string
	// Dir is an existing directory for the members' data and logs.
	Dir string
	// SecretFile is the path of the file that contains the cluster secret.
	SecretFile string
	// Members is the number of members to start. It must be at least 1.
	Members int
	// Zones is the number of availability zones over which the members are spread round-robin, or
	// zero for none. Each member starts with the setting cluster.zone, unless HideZones is set.
	Zones     int
	HideZones bool
	// Standalone starts a single member without a cluster port. Members must be 1.
	Standalone bool
	// Namespaces runs each member in a separate network namespace, which allows partitions. It
	// requires root.
	Namespaces bool
	// MailServer starts an SMTP server in this process, to which all members send their emails.
	MailServer bool
	// Mount, if set, is called to mount a file system on the directory of each new member.
	Mount func(ctx context.Context, dir string) error
	// Args are extra command-line arguments for every member. FirstMemberArgs are passed only to
	// member 0.
	Args, FirstMemberArgs []string
	// CurrentBinaryArgs are extra command-line arguments only for members that run the current
	// release, because the previous release does not support them.
	CurrentBinaryArgs []string
	// Timeout limits how long the fleet waits for a member to listen, become ready or exit before
	// it returns an error. The default is 30 s.
	Timeout time.Duration
}

const defaultTimeout = 30 * time.Second

// Fleet is a cluster of local member processes. Members are identified by their index, starting at
// 0. A Fleet is not safe for concurrent use.
type Fleet struct {
	cfg     Config
	net     network
	members []*member
	mail    *mailServer // nil unless Config.MailServer is set
	// firstStandby is the index of the first standby member, or 0 if there is none.
	firstStandby int
}

// member holds the state of one cluster member that persists across restarts of its process.
type member struct {
	name, dir string
	// httpAddr and clusterAddr are the HOST:PORT addresses on which this member last listened for
	// clients and for other members. A restart reuses them.
	httpAddr, clusterAddr string
	log                   *os.File
	process               *Process // nil before the first start and after the member was stopped
	frozen                bool
	previous              bool          // runs Config.PreviousBinary
	retired               bool          // shut down permanently by Retire
	clockShift            time.Duration // how far the member's wall clock is ahead of this machine's
}

// Start starts the members and waits until all are ready. If it fails, no process is left running.
func Start(ctx context.Context, cfg Config) (*Fleet, error) {
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	if cfg.Members < 1 || cfg.Standalone && cfg.Members > 1 {
		return nil, fmt.Errorf("fleet: cannot start %d members", cfg.Members)
	}
	f := &Fleet{cfg: cfg, net: loopback{}}
	if err := f.start(ctx); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// start creates the network namespaces if they are configured, launches all members and waits until
// they are ready. After an error, the caller must call Close.
func (f *Fleet) start(ctx context.Context) error {
	if f.cfg.Namespaces {
		// newNamespaces may fail after creating some of the network namespaces. Store its result
		// even then, so that Close removes them.
		n, err := newNamespaces(ctx)
		f.net = n
		if err != nil {
			return err
		}
	}
	if f.cfg.MailServer {
		var err error
		if f.mail, err = startMailServer(ctx, f.net.ownHost()); err != nil {
			return err
		}
		f.cfg.Args = slices.Concat(f.mail.args(), f.cfg.Args)
	}
	for range f.cfg.Members {
		if err := f.addMember(ctx, f.cfg.Members, true); err != nil {
			return err
		}
	}
	return f.WaitReady(ctx, f.AllMembers()...)
}

// Add starts a new member, which joins the cluster, and waits until it is ready.
func (f *Fleet) Add(ctx context.Context) error {
	if err := f.addMember(ctx, 1, true); err != nil {
		return err
	}
	return f.WaitReady(ctx, len(f.members)-1)
}

// addMember creates a new member's directory, log file and network, and starts its process. expect
// is passed as --expect, the number of members needed to bootstrap the cluster. If mixReleases is
// true, every second member runs Config.PreviousBinary.
func (f *Fleet) addMember(ctx context.Context, expect int, mixReleases bool) error {
	i := len(f.members)
	m := &member{name: "m" + strconv.Itoa(i), previous: mixReleases && f.cfg.PreviousBinary != "" && i%2 == 1}
	m.dir = filepath.Join(f.cfg.Dir, m.name)
	f.members = append(f.members, m)
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return fmt.Errorf("fleet: %w", err)
	}
	if f.cfg.Mount != nil {
		if err := f.cfg.Mount(ctx, m.dir); err != nil {
			return err
		}
	}
	var err error
	if m.log, err = os.OpenFile(f.LogFile(i), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return fmt.Errorf("fleet: %w", err)
	}
	host, err := f.net.ensureHost(ctx, i)
	if err != nil {
		return err
	}
	m.httpAddr, m.clusterAddr = host+":0", host+":0"
	return f.launchMember(ctx, i, expect)
}

// launchMember starts the process of member i and waits until it listens on its ports. expect is
// passed as --expect, the number of members needed to bootstrap the cluster.
func (f *Fleet) launchMember(ctx context.Context, i, expect int) error {
	m := f.members[i]
	if m.process != nil {
		return fmt.Errorf("fleet: %s is already running", m.name)
	}
	args := []string{"serve", "--name", m.name, "--data", m.dataDir(), "--secret", f.cfg.SecretFile, "--http", m.httpAddr}
	if !f.cfg.Standalone {
		args = append(args, "--cluster", m.clusterAddr, "--expect", strconv.Itoa(expect))
		if seeds := f.seedAddrs(i); len(seeds) > 0 {
			args = append(args, "--join", strings.Join(seeds, ","))
		}
	}
	if f.isStandby(i) {
		args = append(args, "--set", "cluster.standby=true")
	}
	if i == 0 {
		args = append(args, f.cfg.FirstMemberArgs...)
	}
	binary, extraArgs := f.cfg.Binary, f.cfg.CurrentBinaryArgs
	if m.previous {
		binary, extraArgs = f.cfg.PreviousBinary, nil
	}
	binary, err := m.withShiftedClock(binary)
	if err != nil {
		return fmt.Errorf("fleet: shift the clock of %s: %w", m.name, err)
	}
	p, err := startProcess(f.net.command(i, binary, slices.Concat(args, extraArgs, f.zoneArgs(i), f.cfg.Args)), m.log)
	if err != nil {
		return fmt.Errorf("fleet: start %s: %w", m.name, err)
	}
	m.process, m.frozen = p, false
	if err := p.waitFor(ctx, p.listening, f.cfg.Timeout); err != nil {
		if p.hasExited() {
			m.process = nil
		}
		return fmt.Errorf("fleet: %s is not listening: %w\n%s", m.name, err, f.LogTail(i))
	}
	m.httpAddr, m.clusterAddr = p.listeningEvent.HTTP, p.listeningEvent.Cluster
	return nil
}

func (m *member) dataDir() string { return filepath.Join(m.dir, "data") }

// seedAddrs returns the known cluster addresses of all members except self, for use with --join.
func (f *Fleet) seedAddrs(self int) []string {
	var seeds []string
	for i, m := range f.members {
		if f.isStandby(i) && !f.isStandby(self) { // --expect must be more than half of the seeds
			continue
		}
		if i != self && !m.retired && m.clusterAddr != "" && !strings.HasSuffix(m.clusterAddr, ":0") {
			seeds = append(seeds, m.clusterAddr)
		}
	}
	return seeds
}

// AllMembers returns the indexes of all members that are not retired, whether they are running or
// not.
func (f *Fleet) AllMembers() []int {
	var all []int
	for i, m := range f.members {
		if !m.retired {
			all = append(all, i)
		}
	}
	return all
}

// Len returns the number of members, including those that are stopped or retired.
func (f *Fleet) Len() int { return len(f.members) }

// Name returns the name of member i, as it appears in the cluster's member list.
func (f *Fleet) Name(i int) string { return f.members[i].name }

// BaseURL returns the URL at which member i serves HTTP clients. It does not change across
// restarts.
func (f *Fleet) BaseURL(i int) string { return "http://" + f.members[i].httpAddr + "/am" }

// Dir returns the directory in which member i stores its files.
func (f *Fleet) Dir(i int) string { return f.members[i].dir }

// Process returns the process of member i, or nil if the member was stopped.
func (f *Fleet) Process(i int) *Process { return f.members[i].process }

// Running reports whether member i has a process that has not exited.
func (f *Fleet) Running(i int) bool {
	return f.members[i].process != nil && !f.members[i].process.hasExited()
}

// DivergedMembers returns the names of the members that have recorded in their data directory that
// their data differs from that of the cluster.
func (f *Fleet) DivergedMembers() (names []string) {
	for _, m := range f.members {
		if _, err := os.Stat(filepath.Join(m.dataDir(), "DIVERGED")); err == nil {
			names = append(names, m.name)
		}
	}
	return names
}

// WaitReady waits until each of the given members has printed its "ready" event.
func (f *Fleet) WaitReady(ctx context.Context, members ...int) error {
	for _, i := range members {
		m := f.members[i]
		if m.process == nil {
			return fmt.Errorf("fleet: %s is not running", m.name)
		}
		if err := m.process.waitFor(ctx, m.process.ready, f.cfg.Timeout); err != nil {
			return fmt.Errorf("fleet: %s is not ready: %w\n%s", m.name, err, f.LogTail(i))
		}
	}
	return nil
}

// Kill sends SIGKILL to member i and waits for it to exit. It is not an error if the member has
// already exited.
func (f *Fleet) Kill(i int) error {
	m := f.members[i]
	if m.process == nil {
		return nil
	}
	if err := m.process.kill(f.cfg.Timeout); err != nil {
		return fmt.Errorf("fleet: kill %s: %w", m.name, err)
	}
	m.process = nil
	return nil
}

// Terminate shuts member i down gracefully with SIGTERM. It returns an error unless the member
// exits in time with code 0.
func (f *Fleet) Terminate(i int) error {
	m := f.members[i]
	if m.process == nil {
		return fmt.Errorf("fleet: %s is not running", m.name)
	}
	if err := m.process.terminate(f.cfg.Timeout); err != nil {
		return fmt.Errorf("fleet: terminate %s: %w\n%s", m.name, err, f.LogTail(i))
	}
	m.process = nil
	return nil
}

// Freeze pauses member i with SIGSTOP and waits until the kernel has stopped the process.
func (f *Fleet) Freeze(i int) error {
	if err := f.setFrozen(i, true); err != nil {
		return err
	}
	if err := f.members[i].process.waitUntilStopped(f.cfg.Timeout); err != nil {
		return fmt.Errorf("fleet: freeze %s: %w", f.members[i].name, err)
	}
	return nil
}

// Thaw resumes a frozen member with SIGCONT. It does nothing if the member is not frozen.
func (f *Fleet) Thaw(i int) error {
	if !f.members[i].frozen {
		return nil
	}
	return f.setFrozen(i, false)
}

// setFrozen sends SIGSTOP to member i if frozen is true, and SIGCONT otherwise.
func (f *Fleet) setFrozen(i int, frozen bool) error {
	m := f.members[i]
	if m.process == nil {
		return fmt.Errorf("fleet: %s is not running", m.name)
	}
	if err := m.process.setFrozen(frozen); err != nil {
		return fmt.Errorf("fleet: signal %s: %w", m.name, err)
	}
	m.frozen = frozen
	return nil
}

// Restart starts a stopped member again, with its previous data and addresses. It waits only until
// the member listens; use WaitReady to wait until it serves requests. If the member fails to start,
// RestartWithoutData can still be used.
func (f *Fleet) Restart(ctx context.Context, i int) error {
	return f.launchMember(ctx, i, f.cfg.Members)
}

// RestartAtNewAddress starts the stopped member i again with its existing data, but on a new
// cluster port. It waits until the member listens.
func (f *Fleet) RestartAtNewAddress(ctx context.Context, i int) error {
	host, err := f.net.ensureHost(ctx, i)
	if err != nil {
		return err
	}
	f.members[i].clusterAddr = host + ":0"
	return f.launchMember(ctx, i, f.cfg.Members)
}

// RestartWithoutData deletes the data of the stopped member i and starts it again, so that it joins
// the cluster as a new member.
func (f *Fleet) RestartWithoutData(ctx context.Context, i int) error {
	m := f.members[i]
	if m.process != nil {
		return fmt.Errorf("fleet: %s is still running", m.name)
	}
	if err := os.RemoveAll(m.dataDir()); err != nil {
		return fmt.Errorf("fleet: %w", err)
	}
	// Restart the wiped member with "--expect 1". Because it also gets the other members'
	// addresses, it joins the existing cluster instead of bootstrapping a new one.
	return f.launchMember(ctx, i, 1)
}

// DropPackets silently drops all packets that member from sends to member to. It requires
// Config.Namespaces.
func (f *Fleet) DropPackets(ctx context.Context, from, to int) error {
	return f.net.dropPackets(ctx, from, to)
}

// Heal removes all network partitions that DropPackets created.
func (f *Fleet) Heal(ctx context.Context) error { return f.net.heal(ctx) }

// LogFile returns the path of the log file of member i.
func (f *Fleet) LogFile(i int) string { return filepath.Join(f.cfg.Dir, f.members[i].name+".log") }

const tailBytes = 4 << 10

// LogTail returns the last 4 KiB of the log of member i, or the error message if the log cannot be
// read.
func (f *Fleet) LogTail(i int) string {
	data, err := os.ReadFile(f.LogFile(i))
	if err != nil {
		return err.Error()
	}
	if len(data) > tailBytes {
		data = data[len(data)-tailBytes:]
	}
	return string(data)
}

// Close kills all members and removes the network namespaces and their bridge. It leaves
// directories, logs and mounts in place. It is safe to call more than once.
func (f *Fleet) Close() error {
	var errs []error
	for i, m := range f.members {
		errs = append(errs, f.Kill(i))
		if m.log != nil {
			errs = append(errs, m.log.Close())
			m.log = nil
		}
	}
	if f.mail != nil {
		f.mail.close()
	}
	return errors.Join(append(errs, f.net.close())...)
}
