package daemon

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"sojourn/actors"
	"sojourn/actors/access"
	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/idp"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/notify"
	"sojourn/actors/outbox"
	"sojourn/actors/script/workers"
	"sojourn/cluster/clock"
	"sojourn/cmd/internal/autotls"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/daemon/metrics"
	"sojourn/cmd/internal/daemon/traces"
	"sojourn/cmd/internal/realmdir"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/grant"
	"sojourn/cts/job"
	"sojourn/cts/logout"
	"sojourn/cts/sessions"
	"sojourn/http/api/admin"
	"sojourn/http/journeytest"
	"sojourn/http/oauth2"
	"sojourn/http/oauth2/dynamic"
	"sojourn/http/outbound"
	"sojourn/http/server"
	"sojourn/http/service/groups"
	userservice "sojourn/http/service/users"
	"sojourn/internal/users/argon2"
	"sojourn/internal/users/ldap"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// Config holds a member's configuration settings together with its runtime dependencies, such as
// the cluster secret and the logger.
type Config struct {
	config.Config
	Secret secret.Secret
	// Build is the version information that the serverinfo/version endpoint returns.
	Build admin.Build
	Log   *slog.Logger
	// MailOutput, if not nil, receives the emails for which no SMTP server is configured. It is
	// meant for development.
	MailOutput io.Writer
	// Net is the network to listen and dial on. If it is nil, the operating system's network is
	// used.
	Net Net
	// Boottime is the clock for read leases, which must keep running while the machine is
	// suspended. If it is nil, the kernel's CLOCK_BOOTTIME is used.
	Boottime func() time.Duration
	// WallClock lets tests give a member a wrong clock. If it is nil, time.Now is used.
	WallClock func() time.Time
	// BeforeLogFlush, if set, is called before each write to the raft log, to simulate a slow disk.
	BeforeLogFlush func()

	beforeWrite, afterWrite func(context.Context) error // lets tests interrupt a change: see cts.Config.BeforeWrite
	// Hashing holds the parameters for hashing new passwords. The zero value selects
	// password.DefaultParams.
	Hashing password.Params
}

func (c Config) componentLog(component string) *slog.Logger { return c.Log.With("part", component) }

// Daemon is one member of a cluster, with its files open and its ports bound.
type Daemon struct {
	config      Config
	startedAt   time.Time
	rootCAs     *x509.CertPool // CAs trusted for outbound TLS; nil for only the system's CAs
	clock       *clock.Guard   // the source of the current time for all components
	links       *memberLinks
	store       *cts.Store
	realmsDir   *realmdir.Syncer // realm configuration files; nil if realmsDir is not set
	registry    *incarnationRegistry
	keys        *keyManager
	grants      *grant.Service // OAuth grants and tokens
	webhooks    *outbound.Webhooks
	providers   *idp.Client
	dryRunner   *effect.Runner // for test logins at identity providers
	network     outbound.Network
	oauth       *oauth2.Server
	clients     *dynamic.Registry
	sessions    *sessions.Service
	sessionFeed *sessions.Feed
	argon2      *argon2.Hasher
	hashing     *userstore.HashPool
	passwords   *userstore.Embedded // verifies the passwords of users in the embedded store
	logins      logins.Cluster
	monitoring  monitoring
	metrics     *metrics.Metrics
	audit       *audit.Trail
	traces      *traces.Tracer // nil if no trace collector is configured
	scripts     *workers.Pool
	sandbox     *journeytest.Runner
	pushes      *effect.Pushes
	notifier    *notify.Notifier
	hosts       *storedHosts
	public      *publicURL
	mail        *mailTransport
	outbox      *outbox.Outbox
	journeys    *actors.Journeys
	certificate *autotls.Manager // nil unless ACME is enabled
	server      *server.Server   // nil after Run has stopped the HTTP server

	logouts *logout.Service // back-channel logout
	jobs    *job.Queue

	groups          *groups.Service
	changes         changeHistory
	users           *userservice.Service
	accounts        *userservice.Writer
	directories     *ldapDirectories  // those that hold users
	access          *access.Cache     // shared by forward auth and introspection
	nodeDirectories *ldap.Directories // LDAP connections for servers that are configured in journey nodes

	cleanups       []func() error // close functions of the open components, in startup order
	stopBackground func()         // stops the background goroutines
	removed        chan struct{}  // closed when the cluster has declared this process dead
	draining       atomic.Bool
	quorumCache    atomic.Pointer[quorumCheck]
}

// sessionFeedCapacity is the number of session changes, of about 1 KB each, that a member buffers
// for listeners. A listener that falls further behind misses changes.
const sessionFeedCapacity = 8192

// dialTimeout limits the time to connect to an external server that an administrator has
// configured.
const dialTimeout = 5 * time.Second

// New opens the data directory, builds the member's components, binds the ports and joins the
// cluster. A member that rejoins its cluster refuses client connections until it is ready, for at
// most about a second. To serve requests, call WaitReady and Run. If New fails, it closes
// everything that it has opened.
func New(ctx context.Context, c Config) (_ *Daemon, err error) {
	dial := outbound.SystemDial(dialTimeout)
	if c.Net == nil {
		c.Net = systemNet{}
	} else { // a simulated network has no real IP addresses for the SSRF check
		dial = dialerFor(c.Net)
	}
	for _, w := range Warnings(c.Config) {
		c.Log.Warn("configuration warning", "setting", w.Key, "why", w.Message)
	}
	rootCAs, err := loadRootCAs(c.CA)
	if err != nil {
		return nil, err
	}
	d := &Daemon{config: c, clock: newClockGuard(c), startedAt: time.Now(), rootCAs: rootCAs, sessionFeed: sessions.NewFeed(sessionFeedCapacity), stopBackground: func() {}, removed: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	if d.network, err = loadNetwork(c.Config, dial); err != nil {
		return nil, err
	}
	d.logIgnoredProxyVariable()
	sessionLog, err := d.openAudit()
	if err != nil {
		return nil, err
	}

	// Bind the port for traffic between members. Other members can connect from now on, but their
	// requests are served only later in startup.
	clusterConfig := c.Cluster
	clusterConfig.Expect, _ = c.BootstrapRole()
	d.links, err = openLinks(linksConfig{Cluster: clusterConfig, Name: c.Name, Secret: c.Secret, Net: c.Net, Now: d.clock.Now, Log: c.Log})
	if err != nil {
		return nil, err
	}
	d.addCleanup(d.links.Close)
	d.links.ServeClock(d.clock)
	c.Log = d.links.config.Log // this logger replaces member IDs with member names
	d.config.Log = c.Log

	// Open the replicated store, and build the components that depend on it.
	d.hosts = &storedHosts{changed: make(chan struct{}, 1)}
	events := &storeEventDispatcher{changes: d.sessionFeed, hosts: d.hosts}
	storeKey, err := loadAtRestKey(c)
	if err != nil {
		return nil, err
	}
	if err := createBootstrapMarker(c.Config); err != nil {
		return nil, err
	}
	if d.store, err = cts.Start(d.storeConfig(storeKey, events)); err != nil {
		return nil, fmt.Errorf("open the token store: %w", err)
	}
	d.addCleanup(d.closeStore)
	d.hosts.read = d.store.LastKnownDocuments
	d.links.ClaimDirectory(d.store.ID(), d.store.LockID())
	if err := recordSecretID(c); err != nil {
		return nil, err
	}
	d.addCleanup(withNilError(d.sessionFeed.Close))
	listener, err := newReopenableListener(c.Net, c.HTTP.Addr)
	if err != nil {
		return nil, err
	}
	d.addCleanup(listener.Close)
	d.public = newPublicURL(c.Config, listener.Addr(), d.hosts)
	catalog := catalog.New(d.store.Configuration, nodes.Builtin(), deploymentSettings(c.Config), c.Log, d.clock.Now)
	values := configuredValues{c.Scripts.Values, c.componentLog("scripts"), d.public.host}
	catalog.LookupPlaceholder, catalog.LookupVersionNumber = values.resolvePlaceholder, d.versionNumberLookup(nodes.Builtin())
	catalog.BuiltIn = builtin.NewDocumentGetter()
	catalog.CanSendEmail = d.canSendEmail
	d.changes = d.newChangeHistory(catalog)
	if c.RealmsDir != "" {
		if d.realmsDir, err = realmdir.Open(c.RealmsDir, d.changes.newService(filesOrigin, ""), c.componentLog("realms")); err != nil {
			return nil, err
		}
	}
	d.registry = newIncarnationRegistry(d.store.Configuration, d.links.ID(), d.store.ID(), d.configuredStores, c.componentLog("runs"), func() { close(d.removed) })
	d.registry.now = d.clock.Now
	d.registry.epoch = d.store.Site.Epoch
	d.keys, err = newKeyManager(keysConfig{
		Documents: d.store.Configuration, CheckQuorum: d.store.AwaitReadLease, Secret: c.Secret, Realms: catalog, Log: c.componentLog("keys"),
		QueueRotation: d.queueKeyRotation, Supports: d.store.Supports,
	})
	if err != nil {
		return nil, fmt.Errorf("create keys: %w", err)
	}
	d.keys.now = d.clock.Now
	d.grants = d.newGrantService(catalog)
	d.webhooks, err = outbound.NewWebhooks(outbound.WebhooksConfig{
		Documents: d.store.Configuration, Hosts: c.Webhooks.Hosts, Settings: catalog.SettingsIncludingInactive, Dial: dial, TLS: d.network.TLS, Proxy: d.network.Proxy,
		Resolve: func(webhook json.RawMessage) json.RawMessage {
			return node.ResolveDocument(webhook, values.resolvePlaceholder)
		},
	})
	if err != nil {
		return nil, fmt.Errorf("start webhooks: %w", err)
	}
	d.addCleanup(withNilError(d.webhooks.Close))
	d.logouts = logout.New(logout.Config{Store: d.store, Clients: catalog.LogoutClients, Now: d.clock.Now, Rand: rand.Reader})
	if err := d.openJobs(); err != nil {
		return nil, err
	}
	amTokens, err := newAMTokenReader(c.Migration, c.UserSuffix)
	if err != nil {
		return nil, err
	}
	if d.sessions, err = sessions.New(d.sessionsConfig(catalog, amTokens, sessionLog)); err != nil {
		return nil, fmt.Errorf("start session service: %w", err)
	}
	events.subscribers.Store(&storeSubscribers{d.changes, catalog, d.registry, d.keys, d.sessions, d.jobs})

	// Build the components that logins need: password hashing, users, email, scripts and the
	// journey engine.
	d.argon2 = argon2.New(argon2.Config{DisabledKernels: c.Argon2.DisabledKernels, Log: c.componentLog("argon2")})
	d.addCleanup(withNilError(d.argon2.Close))
	if d.hashing, err = userstore.NewHashPool(d.hashingConfig()); err != nil {
		return nil, fmt.Errorf("start the hashing pool: %w", err)
	}
	d.addCleanup(withNilError(d.hashing.Close))
	users, err := d.openUsers()
	if err != nil {
		return nil, err
	}
	client := d.network.NewClient(outbound.NewHosts(c.Scripts.Hosts))
	d.addCleanup(withNilError(client.Close))
	d.nodeDirectories = ldap.NewDirectories(ldap.DirectoriesConfig{Allowlist: client, TLS: d.clientTLSConfig()})
	d.addCleanup(withNilError(d.nodeDirectories.Close))
	mailer, err := d.openMailer(client)
	if err != nil {
		return nil, err
	}
	d.monitoring.latency.Read = d.readLatencies
	if err := d.openLoginHistory(storeKey); err != nil {
		return nil, err
	}
	transactions := effect.NewTransactions(d.store.Tokens, users, rand.Reader, d.clock.Now)
	scripts, err := d.openScripts(client, values)
	if err != nil {
		return nil, err
	}
	if err := d.openPushService(users); err != nil {
		return nil, err
	}
	if err := d.openNotifier(catalog); err != nil {
		return nil, err
	}
	d.groups = d.newGroups()
	d.users, d.accounts = d.newUserService(users, catalog)
	d.providers = d.openIdentityProviders()
	journeys := d.journeysConfig(catalog, users, transactions, mailer, scripts, d.providers)
	if d.dryRunner, err = effect.NewDryRunner(journeys.Effects); err != nil {
		return nil, fmt.Errorf("set up test logins: %w", err)
	}
	if d.journeys, err = actors.New(journeys); err != nil {
		return nil, fmt.Errorf("start journeys: %w", err)
	}
	d.addCleanup(withNilError(d.journeys.Close))
	d.links.ServeJourneys(d.journeys.TryServeInline, d.journeys.Serve)

	if err := d.openACME(); err != nil {
		return nil, err
	}
	if d.metrics, err = metrics.New(d.sampleMetrics); err != nil {
		return nil, err
	}

	// Build the HTTP server. A restarted member does not open its HTTP port until it is ready to
	// serve, so that clients fail over to another member in the meantime.
	clientIP, err := server.ClientIP(c.HTTP.Proxies, c.componentLog("http"))
	if err != nil {
		return nil, err
	}
	d.clients = d.newClientRegistry(catalog)
	api, err := d.newAPIHandler(catalog, users, transactions, clientIP)
	if err != nil {
		return nil, err
	}
	pages, err := d.newPages(api, catalog, users)
	if err != nil {
		return nil, err
	}
	oauthHandler, err := d.newOAuthHandler(api, d.loginConfig(transactions), catalog, pages, users, scripts, client)
	if err != nil {
		return nil, err
	}
	serverCfg, err := d.serverConfig(listener, api, pages, oauthHandler, catalog)
	if err != nil {
		return nil, err
	}
	if d.server, err = server.Listen(serverCfg); err != nil {
		return nil, err
	}
	d.addCleanup(d.closeServer)
	d.monitoring.server = d.server
	if err := d.startMetricsServer(); err != nil {
		return nil, err
	}
	if err := d.joinCluster(ctx, listener, catalog); err != nil {
		return nil, err
	}
	return d, nil
}

// addCleanup registers a function that Close will call. Close calls the functions in reverse order
// of registration.
func (d *Daemon) addCleanup(cleanup func() error) { d.cleanups = append(d.cleanups, cleanup) }

// withNilError adapts a cleanup function that cannot fail to the signature that addCleanup expects.
func withNilError(cleanup func()) func() error { return func() error { cleanup(); return nil } }

// Close shuts down all components in reverse startup order. Run calls it on exit, so call it
// directly only if Run is never called.
func (d *Daemon) Close() error {
	var errs []error
	for _, cleanup := range slices.Backward(d.cleanups) {
		errs = append(errs, cleanup())
	}
	d.cleanups = nil
	return errors.Join(errs...)
}

// WaitReady blocks until the member can serve requests or ctx is canceled. In a new cluster it also
// installs the default journey. It can block for a long time while the member waits for others to
// bootstrap the cluster; Run responds with 503 in the meantime.
func (d *Daemon) WaitReady(ctx context.Context) error {
	if err := d.store.AwaitReady(ctx); err != nil {
		return fmt.Errorf("open the token store: %w", err)
	}
	timeout := registrationTimeout
	if d.store.Metrics().DiskLevel > 0 { // with low disk space the registration cannot be stored, so do not wait for it
		timeout = 0
	}
	d.registry.WaitRegistered(ctx, timeout)
	if d.realmsDir != nil && d.store.Metrics().Leader {
		d.realmsDir.InitialSync(ctx)
	}
	d.finishBootstrap(ctx)
	return nil
}

// Addr returns the address of the member's HTTP listener.
func (d *Daemon) Addr() net.Addr { return d.server.Addr() }

// ClusterAddr returns the address at which other members reach this member, or "" for a standalone
// server.
func (d *Daemon) ClusterAddr() string { return d.links.Address() }

// RevokedSessionCount returns the number of client-side sessions that this member knows to be
// revoked before their expiry.
func (d *Daemon) RevokedSessionCount() int { return d.store.Metrics().Revocations.Sessions }

// RaftTerm returns this member's current raft term, which increases with each election.
func (d *Daemon) RaftTerm() uint64 { return d.store.WorkStats().Term }

// PasswordMetrics returns the counters of password checks against the embedded store on this
// member.
func (d *Daemon) PasswordMetrics() userstore.EmbeddedMetrics { return d.passwords.Metrics() }
