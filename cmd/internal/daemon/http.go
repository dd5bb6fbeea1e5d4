package daemon

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/script/scriptcheck"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/secret"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/api/authz"
	"sojourn/http/api/groups"
	"sojourn/http/api/login"
	"sojourn/http/api/session"
	"sojourn/http/api/users"
	"sojourn/http/console"
	"sojourn/http/console/ui"
	"sojourn/http/forwardauth"
	"sojourn/http/logbook"
	"sojourn/http/oauth2"
	"sojourn/http/page"
	"sojourn/http/server"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/userstore"
)

// serverConfig returns the configuration of the main HTTP server: its limits, TLS settings and
// routes.
func (d *Daemon) serverConfig(
	listener net.Listener, handler *api.Handler, pages *page.Pages, oauthHandler http.Handler, catalog *catalog.Catalog,
) (server.Config, error) {
	c := d.config
	limits := server.Limits{
		Header:      int(c.Limits.Header),
		Body:        int64(max(c.Limits.Body, c.Limits.AdminBody)),
		Connections: c.Limits.Connections,
		InFlight:    c.Limits.Requests,
		Reserved:    c.Limits.Reserved,
		Streams:     c.Limits.Streams,
		HeaderTime:  c.Limits.HeaderTime,
		BodyTime:    c.Limits.ReadTime,
		RequestTime: c.Limits.RequestTime,
		WriteTime:   c.Limits.WriteTime,
		IdleTime:    c.Limits.IdleTime,
		DrainTime:   c.Limits.DrainTime,
	}
	metricsMounts, err := d.metricsMounts()
	if err != nil {
		return server.Config{}, err
	}
	guard := &forwardauth.Guard{
		Access: d.access, Policies: catalog, EndSession: d.endSessionByPolicy,
		OnAccessDenied: d.recordAccessDenied("ForwardAuth"), ShowAccessDenied: pages.ShowProxyAccessDenied,
	}
	forward := handler.MountPage(api.AllRealms, guard.Serve)
	adminConsole, err := console.New(ui.Config{API: routeConsoleCalls(c.HTTP.Path, handler, oauthHandler), LoginPreview: pages.RenderPreview}, rand.Reader, d.sandbox)
	if err != nil {
		return server.Config{}, err
	}
	return server.Config{
		Listener:    listener,
		TLS:         d.serverTLS(),
		ContextPath: c.HTTP.Path,
		Mounts: slices.Concat(metricsMounts, wellKnownMounts(oauthHandler), []server.Mount{
			{Path: "/json/", Handler: handler},
			{Path: "/json/health/", Handler: handler, Essential: true},
			{Path: "/json/global-config/sojourn/backup", Handler: handler, Streaming: true},
			{Path: "/isAlive.jsp", Handler: admin.IsAliveHandler(d.newHealthChecker()), Essential: true, Route: "health"},
			{Path: forwardauth.Path, Handler: forward, Route: "forward-auth", OmitHSTS: true},
			{Path: forwardauth.Path + "/", Handler: forward, Route: "forward-auth", OmitHSTS: true},
			{Path: ui.Path, Handler: handler.MountPage(api.AllRealms, adminConsole.Serve), Route: "operate"},
			{Path: ui.Path + "/", Handler: handler.MountPage(api.AllRealms, adminConsole.Serve), Route: "operate"},
			{Path: oauth2.Path, Handler: oauthHandler, Route: "oauth2"},
			{Path: "/", Handler: handler.MountPage(api.InRealm, pages.Serve), Route: "pages"},
		}),
		Routes:             handler.Endpoints(),
		Root:               http.RedirectHandler(c.HTTP.Path+"/XUI/", http.StatusFound),
		HSTS:               c.HTTP.HSTS,
		UsesHTTPS:          d.public.usesHTTPS,
		Limits:             limits,
		TrustTransactionID: newTransactionIDTrustCheck(catalog),
		Log:                c.componentLog("http"),
		AccessLog:          d.accessLog(),
	}, nil
}

// routeConsoleCalls returns the handler for the console's in-process calls, which go to the REST API
// and to the discovery document of the OpenID provider.
func routeConsoleCalls(contextPath string, restAPI, oauthHandler http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, contextPath+oauth2.Path) {
			oauthHandler.ServeHTTP(w, r)
		} else {
			restAPI.ServeHTTP(w, r)
		}
	})
}

// newPages creates the server-rendered HTML pages, such as the login page. The pages call the REST
// API through handler.
func (d *Daemon) newPages(handler *api.Handler, catalog *catalog.Catalog, userStore userstore.ByRealm) (*page.Pages, error) {
	block, err := aes.NewCipher(d.config.Secret.Original().Derive(secret.PageAnswers))
	if err != nil {
		return nil, fmt.Errorf("derive login page key: %w", err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, fmt.Errorf("derive login page key: %w", err)
	}
	return page.New(page.Config{
		API: handler, FormCipher: aead, TreeLinks: catalog.TreeLinks,
		Client: catalog.Client, AllowedClients: newAllowedClientsLookup(catalog, userStore),
		OnFormRejected: func(r *api.Request, cause error) {
			req := node.Request{Headers: map[string][]string{node.TransactionHeader: {r.TransactionID()}}, ClientIP: r.ClientIP()}
			d.logins.History.RecordRefusal(logbook.Login{Realm: string(r.Realm)}, &req, cause)
		},
	})
}

// deploymentSettings extracts the settings that apply to all realms, such as cookie attributes and
// origins, from the process configuration.
func deploymentSettings(c config.Config) realm.Deployment {
	d := realm.DefaultDeployment()
	d.Cookies = realm.Cookies{
		Name: c.Cookie.Name, Secure: c.Cookie.Secure, HTTPOnly: c.Cookie.HTTPOnly, SameSite: realm.SameSite(c.Cookie.SameSite),
		Domains: c.Cookie.Domains, LBName: c.Cookie.LBName, LBValue: c.Cookie.LBValue,
	}
	d.KeepsInsecureCookies = c.Cookie.IsSecureOff()
	d.TrustsTransactionID = c.HTTP.TrustTransactionID
	d.PublicOrigin, _ = wire.ParseOrigin(c.HTTP.PublicURL) // it stays empty if no public URL is configured
	for _, rawOrigin := range c.HTTP.Origins {
		if origin, err := wire.ParseOrigin(rawOrigin); err == nil && !strings.HasSuffix(origin, wire.AnyPortOf("")) { // skip origins with a wildcard port, because passkeys need an exact origin
			d.CORSOrigins = append(d.CORSOrigins, origin)
		}
	}
	d.ConsolePath = c.HTTP.Path + "/console"
	return d
}

// trustLookupTimeout limits how long a request waits for the setting that determines whether its
// transaction ID header is trusted. On timeout the server generates an ID, which is harmless.
const trustLookupTimeout = time.Second

// newTransactionIDTrustCheck returns a function that reports whether the current settings trust
// transaction IDs sent by clients.
func newTransactionIDTrustCheck(catalog *catalog.Catalog) func(context.Context) bool {
	return func(ctx context.Context) bool {
		ctx, cancel := context.WithTimeout(ctx, trustLookupTimeout)
		defer cancel()
		settings, err := catalog.SettingsIncludingInactive(ctx, realm.Root)
		return err == nil && settings.Deployment.TrustsTransactionID
	}
}

// newAPIHandler builds the REST API handler, and connects each API module to the components that it
// needs.
func (d *Daemon) newAPIHandler(
	catalog *catalog.Catalog, userStore userstore.ByRealm, transactions *effect.Transactions, clientIP func(*http.Request) string,
) (*api.Handler, error) {
	c := d.config
	shared := deploymentSettings(c.Config)
	backups := backupStore{Store: d.store, changes: d.changes}
	var operatorTokens [2]api.OperatorToken // the second token is set only during a rotation of the cluster secret
	for i, s := range c.Secret.Accepted() {
		operatorTokens[i] = api.OperatorToken(s.OperatorToken().Reveal())
	}
	emails, err := d.emailsConfig(userStore)
	if err != nil {
		return nil, err
	}
	handler, err := api.New(
		api.Config{
			Path:               c.HTTP.Path,
			Sessions:           d.sessions,
			Realms:             catalog,
			Alias:              catalog.ResolveAlias,
			User:               userStore.Lookup,
			Service:            d.authenticateService,
			OperatorToken:      operatorTokens[0],
			OtherOperatorToken: operatorTokens[1],
			OpenToken:          d.keys.Codec().Open,
			OAuthTokenRealm:    d.findOAuthTokenRealm,
			ProcessSettings:    shared,
			Origins:            c.HTTP.Origins,
			MaxBody:            int(c.Limits.Body),
			MaxAdminBody:       int(c.Limits.AdminBody),
			TransactionID:      server.TransactionID,
			ClientIP:           clientIP,
			Now:                d.clock.Now,
			AwaitClock:         d.awaitClock,
			OnRoute:            server.SetRoute,
			Observer:           d.requestObserver(),
			Log:                c.componentLog("http"),
		},
		d.loginConfig(transactions),
		session.Config{
			Store:       d.sessions,
			Users:       d.users,
			RevokeAll:   d.users.Editor.RevokeAll,
			Changes:     d.sessionFeed,
			Ready:       d.newHealthChecker().ReadyForReads,
			BeginStream: server.Stream,
		},
		users.Config{
			Service:  d.users,
			Sessions: d.sessions,
			Grants:   d.grants,
			Client:   d.clients.Client,
			Clients:  catalog.ActiveClients,
			Policies: catalog,
			Rand:     rand.Reader,
			Stream:   server.Stream,
			Exported: d.audit.LogUserExport,

			Invitations:   d.invitationsConfig(),
			PreviewClaims: d.previewClaims,
		},
		authz.Config{Policies: catalog, User: userStore.Lookup, Transactions: transactions, EndSession: d.endSessionByPolicy},
		groups.Config{Groups: d.groups, User: d.users.Identity, Clients: catalog.ActiveClients},
		admin.Config{
			InvalidFiles:       d.realmsDir.Errors,
			Sandbox:            d.sandbox,
			Service:            d.changes.newService(requestOrigin, c.RealmsDir),
			Attachments:        attachmentStore{d.store.Configuration, d.audit},
			Users:              d.accounts,
			Realms:             realmDeleter{d},
			Archive:            backups,
			Jobs:               d.jobs,
			Logouts:            logoutReporter{catalog, d.logouts, d.webhooks},
			Clients:            clientStatuses{catalog, d.newMemberAdmin()},
			Changes:            d.changes,
			SignIn:             signInEnvironment{Catalog: catalog, daemon: d},
			DefaultJourney:     defaultJourneyDocuments,
			InitialKeys:        d.keys.InitialKeys,
			NodeTypes:          nodes.Builtin(),
			DefaultRedirectURI: d.public.providerReturnURL,
			ProbeURL:           d.probePublicURL,
			Directories:        directoryTester{defaultTLS: d.clientTLSConfig(), timeout: c.Limits.RequestTime * 3 / 4},
			CheckProvider:      d.providers.Check,
			CallWebhook:        d.webhooks.Call,
			ProviderTrials:     admin.ProviderTrials{Runner: trialRunner{d.dryRunner, d.clock.Now}, Key: c.Secret.Original().Derive(secret.AnswerDigest)},
			Emails:             emails,
			CheckScript:        scriptcheck.Checker{Engine: d.scripts}.Check,
			CheckDraft:         scriptcheck.Checker{Engine: d.scripts}.CheckDraft,
		},
		admin.Cluster{
			Health:  d.newHealthChecker(),
			Members: d.newMemberAdmin(),
			Standby: standbyAdmin{d},
			Keys:    d.keys,
			Backups: recordedBackups{backups, d},
			Setup:   setupChecker{d, catalog}.checkSetup,
			Prove:   d.proveCluster,
			Logins:  loginQueries{Cluster: d.logins, members: d.newMemberAdmin(), now: d.clock.Now},
			Traffic: d.newMemberAdmin().countTraffic,
			Build:   c.Build,

			RealmCreated: d.changes.RealmCreated,
			User:         userStore.Lookup,
			ReadJourneys: d.changes.newService(requestOrigin, c.RealmsDir).ReadJourneys,
			Derived:      catalog.Derived,
		},
	)
	if err != nil {
		return nil, fmt.Errorf("set up REST API: %w", err)
	}
	return handler, nil
}

func (d *Daemon) loginConfig(transactions *effect.Transactions) login.Config {
	return login.Config{
		Journeys:          logins.RecordingJourneys{Journeys: d.journeys, History: d.logins.History, OnStart: d.monitoring.logins.CountStart},
		Transactions:      transactions,
		AuthorizeService:  d.authorizeService,
		Phones:            d.pushes,
		AuthIDKeys:        d.keys.AuthIDKeys,
		EnsureKeysCurrent: d.keys.Sync,
		Sealer:            d.keys.Codec(),
		AdmitLogin:        server.AdmitNewWork,

		SessionIgnoringCutoff:   d.sessions.SessionIgnoringCutoff,
		RevokeObsoleteSetupLink: d.revokeObsoleteSetupLink,
	}
}

// accessLog returns the logger for the HTTP access log, or nil if the access log is disabled.
func (d *Daemon) accessLog() *slog.Logger {
	if !d.config.Config.Log.Access {
		return nil
	}
	return d.config.componentLog("access")
}

func (d *Daemon) newMemberAdmin() memberAdmin {
	return memberAdmin{d.links, d.store, d.registry, d.journeys, d.logins, d.canSendEmail}
}

func (d *Daemon) newHealthChecker() healthChecker { return healthChecker{d.store, &d.draining} }
