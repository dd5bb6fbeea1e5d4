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
	"strings"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/effect"
	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/script/judge"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/logins"
	"sojourn/cmd/internal/secret"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/api/login"
	"sojourn/http/api/session"
	"sojourn/http/api/users"
	"sojourn/http/forwardauth"
	"sojourn/http/logbook"
	"sojourn/http/oauth2"
	"sojourn/http/page"
	"sojourn/http/page/operate"
	"sojourn/http/server"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/userstore"
)

func (d *Daemon) serverConfig(
	listener net.Listener, handler *api.Handler, pages *page.Pages, applications http.Handler, catalog *catalog.Catalog, profiles userstore.ByRealm,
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
	measured, err := d.metricsBesideAPI()
	if err != nil {
		return server.Config{}, err
	}
	forward := handler.MountPage(api.AllRealms, (&forwardauth.Guard{User: profiles.Lookup, Mixed: d.mixedCluster}).Serve)
	var hsts time.Duration
	if c.HTTP.Encrypted() {
		hsts = c.HTTP.HSTS
	}
	operators, err := operate.New(operate.Config{API: handler, Site: deployment(c.Config).PublicOrigin, Rand: rand.Reader})
	if err != nil {
		return server.Config{}, err
	}
	return server.Config{
		Listener:    listener,
		TLS:         certificate(c.HTTP),
		ContextPath: c.HTTP.Path,
		Mounts: append(measured, []server.Mount{
			{Path: "/json/", Handler: handler},
			{Path: "/json/health/", Handler: handler, Essential: true},
			{Path: "/json/global-config/sojourn/backup", Handler: handler, Streaming: true},
			{Path: "/isAlive.jsp", Handler: admin.IsAliveHandler(d.health()), Essential: true, Route: "health"},
			{Path: forwardauth.Path, Handler: forward, Route: "forward-auth", OmitHSTS: true},
			{Path: forwardauth.Path + "/", Handler: forward, Route: "forward-auth", OmitHSTS: true},
			{Path: operate.Path, Handler: handler.MountPage(api.AllRealms, operators.Serve), Route: "operate"},
			{Path: oauth2.Path, Handler: applications, Route: "oauth2"},
			{Path: "/", Handler: handler.MountPage(api.InRealm, pages.Serve), Route: "pages"},
		}...),
		Routes:             handler.Endpoints(),
		Root:               http.RedirectHandler(c.HTTP.Path+"/XUI/", http.StatusFound),
		HSTS:               hsts,
		Limits:             limits,
		TrustTransactionID: trusts(catalog),
		Log:                c.part("http"),
		AccessLog:          d.accessLog(),
	}, nil
}

// pages are for people; they are a client of the API.
func (d *Daemon) pages(handler *api.Handler, catalog *catalog.Catalog) (*page.Pages, error) {
	block, err := aes.NewCipher(d.config.Secret.First().Derive(secret.PageAnswers))
	if err != nil {
		return nil, fmt.Errorf("derive login page key: %w", err)
	}
	seal, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, fmt.Errorf("derive login page key: %w", err)
	}
	return page.New(page.Config{API: handler, FormCipher: seal, Site: deployment(d.config.Config).PublicOrigin, TreeLinks: catalog.TreeLinks, Client: catalog.Client, OnFormRejected: func(r *api.Request, why error) {
		told := node.Request{Headers: map[string][]string{node.TransactionHeader: {r.TransactionID()}}, ClientIP: r.ClientIP()}
		d.logins.Book.Refused(logbook.Login{Realm: string(r.Realm)}, &told, why)
	}})
}

// deployment is what the process says of the settings that all realms share.
func deployment(c config.Config) realm.Deployment {
	d := realm.DefaultDeployment()
	d.Cookies = realm.Cookies{
		Name: c.Cookie.Name, Secure: c.Cookie.Secure, HTTPOnly: c.Cookie.HTTPOnly, SameSite: realm.SameSite(c.Cookie.SameSite),
		Domains: c.Cookie.Domains, LBName: c.Cookie.LBName, LBValue: c.Cookie.LBValue,
	}
	d.TrustsTransactionID = c.HTTP.TrustTransactionID
	d.PublicOrigin, _ = wire.ParseOrigin(c.HTTP.PublicURL) // empty for none
	for _, text := range c.HTTP.Origins {
		if one, err := wire.ParseOrigin(text); err == nil && !strings.HasSuffix(one, wire.AnyPortOf("")) { // passkeys are of one site
			d.CORSOrigins = append(d.CORSOrigins, one)
		}
	}
	d.ConsolePath = c.HTTP.Path + "/console"
	return d
}

// settingPatience is how long a request waits for the settings that say whether
// its transaction id is believed: an id of ours does no harm.
const settingPatience = time.Second

func trusts(catalog *catalog.Catalog) func(context.Context) bool {
	return func(ctx context.Context) bool {
		ctx, cancel := context.WithTimeout(ctx, settingPatience)
		defer cancel()
		settings, err := catalog.SettingsIncludingInactive(ctx, realm.Root)
		return err == nil && settings.Deployment.TrustsTransactionID
	}
}

// makeAPI mounts the rooms of the API, each over what it needs of this member.
func (d *Daemon) makeAPI(
	catalog *catalog.Catalog, profiles userstore.ByRealm, transactions *effect.Transactions, from func(*http.Request) string, port net.Addr,
) (*api.Handler, error) {
	c := d.config
	stores, shared := audited{resources{
		people{d.store}, d.hashing, d.marks(), c.Argon2.KeepImported, c.RealmsDir,
	}, d.audit, c.UserSuffix}, deployment(c.Config)
	everybody := accounts{stores, d.directories, profiles, d.newEditor(profiles)}
	var operators [2]api.OperatorToken // the second is empty but while the secret is changed
	for i, s := range c.Secret.Accepted() {
		operators[i] = api.OperatorToken(s.OperatorToken().Reveal())
	}
	handler, err := api.New(
		api.Config{
			Path:               c.HTTP.Path,
			Sessions:           d.sessions,
			Realms:             catalog,
			Alias:              catalog.ResolveAlias,
			Role:               rolesOf(profiles, catalog),
			User:               profiles.Lookup,
			MixedCluster:       d.mixedCluster,
			OperatorToken:      operators[0],
			OtherOperatorToken: operators[1],
			OpenToken:          d.keys.Codec().Open,
			OAuthTokenRealm:    d.findOAuthTokenRealm,
			ProcessSettings:    shared,
			Origins:            c.HTTP.Origins,
			MaxBody:            int(c.Limits.Body),
			MaxAdminBody:       int(c.Limits.AdminBody),
			TransactionID:      server.TransactionID,
			ClientIP:           from,
			OnRoute:            server.SetRoute,
			Observer:           d.watching(),
			Log:                c.part("http"),
		},
		login.Config{
			Journeys:          logins.Watched{Journeys: d.journeys, Book: d.logins.Book, Begun: d.measured.logins.Begun},
			Transactions:      transactions,
			Phones:            d.pushes,
			AuthIDKeys:        d.keys.AuthIDs,
			EnsureKeysCurrent: d.keys.Current,
			Sealer:            d.keys.Codec(),
			AdmitLogin:        server.AdmitNewWork,
		},
		session.Config{
			Store:       d.sessions,
			Users:       everybody,
			RevokeAll:   everybody.RevokeAll,
			Changes:     d.changes,
			Ready:       d.health().Answers,
			BeginStream: server.Stream,
		},
		users.Config{
			Store:    everybody,
			Editor:   everybody,
			Sessions: d.sessions,
			Grants:   d.grants,
			Client:   catalog.Client,
			Rand:     rand.Reader,
			Stream:   server.Stream,
			Exported: d.audit.ExportedUsers,
		},
		admin.Config{
			Documents:          stores,
			Users:              stores,
			Sessions:           d.sessions,
			Archive:            stores,
			ProcessSettings:    shared,
			NodeTypes:          nodes.Builtin(),
			DefaultRedirectURI: returnTo(c.HTTP, port),
			CheckWebhook:       d.webhooks.CheckURL,
			CheckScript:        judge.Checker{Engine: d.scripts}.Check,
			CheckDraft:         judge.Checker{Engine: d.scripts}.CheckDraft,
			MixedCluster:       d.mixedCluster,
		},
		admin.Cluster{
			Health:  d.health(),
			Members: d.members(),
			Keys:    d.keys,
			Backups: stores,
			Logins:  d.logins,
			Build:   c.Build,
		},
	)
	if err != nil {
		return nil, fmt.Errorf("set up REST API: %w", err)
	}
	return handler, nil
}

// accessLog takes a line for each request, nil for none.
func (d *Daemon) accessLog() *slog.Logger {
	if !d.config.Config.Log.Access {
		return nil
	}
	return d.config.part("access")
}

func (d *Daemon) members() members {
	return members{d.links, d.store, d.registry, d.journeys, d.logins, d.config.sendsMails()}
}

func (d *Daemon) health() health { return health{d.store, &d.leaving} }
