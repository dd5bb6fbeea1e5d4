package sim

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/script/workers"
	"sojourn/cluster/simnet"
	"sojourn/cmd/internal/chaos/load"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/cmd/internal/secret"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
	"sojourn/internal/users/password"
)

const (
	clusterPort = 7000
	httpPort    = 8080
	// handoverTime is how long a crashed member keeps trying to hand over its logins, although it reaches nobody.
	handoverTime = 2 * time.Second
	// openTime is the simulated time that a member needs to open its files. During that time, other members can
	// connect to it, but it has not joined gossip yet.
	openTime = time.Second
)

// fabric adapts a simulated host to the network interface that a member needs.
type fabric struct {
	*simnet.Host
	opened bool // whether the member has opened its files
}

func (f *fabric) Listen(addr string) (net.Listener, error) {
	port, err := portOf(addr)
	if err != nil {
		return nil, err
	}
	if port == httpPort && !f.opened { // opening the files took no virtual time, so add the delay here
		f.opened = true
		time.Sleep(openTime)
	}
	return f.Host.Listen(port)
}

func (f *fabric) ListenPacket(addr string) (net.PacketConn, error) {
	port, err := portOf(addr)
	if err != nil {
		return nil, err
	}
	return f.ListenUDP(port)
}

func portOf(addr string) (int, error) {
	_, port, err := net.SplitHostPort(addr)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}

// cluster holds the members of one simulation run, in one synctest bubble.
type cluster struct {
	t         *testing.T
	network   *simnet.Network
	secret    secret.Secret
	dir       string
	startedAt time.Time
	members   []*member
	retired   int                  // number of members that have left permanently
	load      *load.Load           // notified when a member joins
	edit      func(*config.Config) // changes a member's configuration before it starts; may be nil
}

// member is a member of the cluster, running or stopped.
type member struct {
	cluster    *cluster
	name       string
	expect     int // number of members needed to bootstrap the cluster
	host       *simnet.Host
	running    *daemon.Daemon
	crashed    bool
	skew       atomic.Int64 // how far its wall clock is ahead; it outlasts a restart
	stop       context.CancelFunc
	ended      chan error
	flushDelay atomic.Int64 // added to each write to the raft log, in nanoseconds
}

func newCluster(t *testing.T, network *simnet.Network, members int, dir string) *cluster {
	t.Helper()
	text, err := secret.Generate(rand.Reader)
	must(t, err)
	master, err := secret.Parse([]byte(text))
	must(t, err)
	c := &cluster{t: t, network: network, secret: master, dir: dir, startedAt: time.Now()}
	for i := range members {
		c.members = append(c.members, &member{cluster: c, name: fmt.Sprint("m", i+1), expect: members/2 + 1})
	}
	return c
}

// The smallest and the largest cluster size in TestSimulatedFaults.
const (
	minMembers = 3
	maxMembers = 4
)

// grow starts one more member, which joins the existing cluster.
func (c *cluster) grow() (*member, error) {
	m := &member{cluster: c, name: fmt.Sprint("m", len(c.members)+c.retired+1), expect: 1} // does not bootstrap a cluster
	c.members = append(c.members, m)
	return m, errors.Join(m.start(), c.load.AddMember(c.baseURLs()[len(c.members)-1]))
}

// joinAddresses lists the cluster addresses of all members.
func (c *cluster) joinAddresses() []string {
	var all []string
	for _, m := range c.members {
		all = append(all, c.network.Host(m.name).Addr(clusterPort))
	}
	return all
}

// baseURLs lists the URLs of all members.
func (c *cluster) baseURLs() []string {
	var all []string
	for _, m := range c.members {
		all = append(all, "http://"+c.network.Host(m.name).Addr(httpPort)+"/am")
	}
	return all
}

// start creates the member's daemon and runs it in the background.
func (m *member) start() error {
	c := m.cluster
	m.host = c.network.Host(m.name)
	settings := config.Default()
	settings.Name, settings.Data = m.name, filepath.Join(c.dir, m.name)
	settings.HTTP.Addr = m.host.Addr(httpPort)
	settings.Cluster.Addr, settings.Cluster.Join, settings.Cluster.Expect = m.host.Addr(clusterPort), c.joinAddresses(), m.expect
	settings.Limits.MinFreeDisk, settings.Limits.HandoverTime = 16<<20, handoverTime
	if c.edit != nil {
		c.edit(&settings)
	}
	log := slog.New(slog.NewTextHandler(c.t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})).With("at", m.name)
	d, err := daemon.New(context.Background(), daemon.Config{
		Config: settings, Secret: c.secret, Log: log, Net: &fabric{Host: m.host},
		Boottime:       func() time.Duration { return time.Since(c.startedAt) },
		WallClock:      m.wallClock,
		Hashing:        password.Params{Memory: 8, Time: 1, Threads: 1},
		BeforeLogFlush: func() { time.Sleep(time.Duration(m.flushDelay.Load())) },
	})
	if err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	var ctx context.Context
	ctx, m.stop = context.WithCancel(context.Background())
	m.running, m.ended = d, make(chan error, 1)
	go func() { m.ended <- d.Run(ctx) }()
	return nil
}

// ready waits until the member is ready to serve requests.
func (m *member) ready(ctx context.Context) error {
	if err := m.running.WaitReady(ctx); err != nil {
		return fmt.Errorf("%s is not ready: %w", m.name, err)
	}
	return nil
}

// crash drops all connections of a member and stops it. The member may try to leave gracefully, but it reaches
// nobody. Its data directory is preserved.
func (m *member) crash() {
	m.host.Crash()
	m.stop()
	m.crashed = true
}

// close stops a member gracefully, or waits for a crashed member to exit. A crashed member may exit with an error
// because it was cut off, so that error is only logged.
func (m *member) close() error {
	if m.running == nil {
		return nil
	}
	m.stop()
	err := <-m.ended
	if m.crashed && err != nil {
		m.cluster.t.Log(err)
		err = nil
	}
	m.running, m.crashed = nil, false
	if err != nil {
		return fmt.Errorf("stop %s: %w", m.name, err)
	}
	return nil
}

// restart stops the member if necessary, and starts it again.
func (m *member) restart() error {
	if err := m.close(); err != nil {
		return err
	}
	return m.start()
}

// startAll starts all members, and returns when the cluster tolerates the loss of any one of them.
func (c *cluster) startAll() {
	c.t.Helper()
	must(c.t, c.forAllMembers((*member).start))
	ctx, cancel := context.WithTimeout(c.t.Context(), formTime)
	defer cancel()
	must(c.t, c.forAllMembers(func(m *member) error { return m.ready(ctx) }))
	if !c.waitHealthy(ctx) {
		c.t.Fatal("the cluster did not become healthy after its start")
	}
}

// stopAll stops all members, and waits for gossip probes that outlive them.
func (c *cluster) stopAll() {
	c.t.Helper()
	if err := c.forAllMembers((*member).close); err != nil {
		c.t.Error(err)
	}
	time.Sleep(probeTime)
}

// pollInterval is the interval at which tests poll the cluster's state.
const pollInterval = 100 * time.Millisecond

// waitHealthy waits until the cluster is healthy: all members list the same processes as alive, enough members are
// voters to tolerate one failure, and no login lacks a replica. It returns false if ctx ends first.
func (c *cluster) waitHealthy(ctx context.Context) bool {
	var clients []*client.Client
	for _, base := range c.baseURLs() {
		one, err := client.New(client.Config{Base: base, Operator: c.operatorToken(), Transport: &http.Transport{DialContext: c.dial}})
		must(c.t, err)
		defer one.Close()
		clients = append(clients, one)
	}
	for !c.membersAgree(ctx, clients) {
		if !wait(ctx, pollInterval) {
			return false
		}
	}
	return true
}

func (c *cluster) membersAgree(ctx context.Context, clients []*client.Client) bool {
	processes, voters := map[string]bool{}, map[string]bool{}
	for _, one := range clients {
		all, err := one.Members(ctx)
		all = slices.DeleteFunc(all, func(m wire.ClusterMember) bool { return m.State != wire.MemberAlive && !m.Voter }) // ignore members that may have left permanently
		if err != nil || len(all) != len(clients) {
			return false
		}
		for _, m := range all {
			if m.State != "alive" || m.Outstanding == nil || *m.Outstanding > 0 {
				return false
			}
			processes[m.Process] = true
			if m.Voter {
				voters[m.Process] = true
			}
		}
	}
	return len(processes) == len(clients) && len(voters) >= min(len(clients), 3)
}

// setLoginStore selects the store for the state of logins that start from now on.
func (c *cluster) setLoginStore(store string) error {
	to, err := client.New(client.Config{
		Base: c.baseURLs()[0], Operator: c.operatorToken(), Transport: &http.Transport{DialContext: c.dial},
	})
	if err != nil {
		return err
	}
	defer to.Close()
	return to.PutSettings(c.t.Context(), "/", "authentication",
		fmt.Appendf(nil, `{"trees":{"authenticationSessionsStateManagement":%q}}`, store))
}

// operatorToken returns the operator token, which may list the members.
func (c *cluster) operatorToken() client.OperatorToken {
	return client.OperatorToken(c.secret.OperatorToken().Reveal())
}

// dial connects a client to a member. Network faults do not affect clients.
func (c *cluster) dial(ctx context.Context, _, addr string) (net.Conn, error) {
	return c.network.Host("clients").Dial(ctx, addr)
}

// forAllMembers calls do for all members concurrently.
func (c *cluster) forAllMembers(do func(*member) error) error {
	results := make(chan error, len(c.members))
	for _, m := range c.members {
		go func() { results <- do(m) }()
	}
	var errs []error
	for range c.members {
		errs = append(errs, <-results)
	}
	return errors.Join(errs...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], []string{workers.Subcommand}) { // members start the test binary as their script worker
		os.Exit(workers.Main())
	}
	testenv.UseTmpfs()
	testenv.CollectGarbageRarely()
	testenv.UseOneThread()
	m.Run()
}
