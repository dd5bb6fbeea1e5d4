package admin

import (
	"net/http"
	"strings"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// compatibleAMVersion is the PingAM version reported to clients. If it were 8.1.0 or later, clients
// would request nodes by version, with paths that PingAM 8.0 does not have.
const compatibleAMVersion = "8.0.1"

// serverInfoEndpoint returns the /json/serverinfo endpoint, which serves the public settings, the
// cookie domains and the server's version.
func (c Cluster) serverInfoEndpoint() api.Endpoint {
	return api.Endpoint{Name: "serverinfo", Versions: []string{"1.1"}, Operations: []api.Operation{
		{Method: "GET", Path: "*", Access: api.Anyone, Run: getServerInfo},
		{Method: "GET", Path: "cookieDomains", Access: api.Anyone, Run: getCookieDomains},
		{Method: "GET", Path: "proof", Access: api.Anyone, Run: c.getProof},
		{Method: "GET", Path: "version", Access: api.AnySession, UnauthenticatedErr: errNoSession, Run: c.getVersion},
	}}
}

// getServerInfo responds with the public settings that PingAM's clients read before a login, such
// as the name of the session cookie.
func getServerInfo(r *api.Request) error {
	zeroPage, global := r.Settings.ZeroPage, r.Settings.Deployment
	info := wire.ServerInfo{
		ID:                      "*",
		Domains:                 cookieDomainList(r),
		ProtectedUserAttributes: []string{},
		CookieName:              global.Cookies.Name,
		SecureCookie:            global.Cookies.Secure,
		ForgotPassword:          "false",
		ForgotUsername:          "false",
		KBAEnabled:              "false",
		SelfRegistration:        "false",
		Lang:                    strings.ReplaceAll(global.Locale, "_", "-"),
		RegistrationDestination: "default",
		SocialImplementations:   []string{},
		ReferralsEnabled:        "false",
		ZeroPageLogin: wire.ZeroPagePolicy{
			Enabled: zeroPage.Enabled, RefererWhitelist: append([]string{}, zeroPage.Referrers...), AllowedWithoutReferer: zeroPage.WithoutReferrer,
		},
		Realm:             string(r.Realm),
		SessionValidation: global.ValidatesUsers,
		UserIDAttributes:  []string{},
	}
	return writeWithRevision(r, &info, &info.Rev)
}

// writeWithRevision responds with value as JSON and an ETag computed from its content. rev must
// point to the revision field in value, which is set to the same revision.
func writeWithRevision(r *api.Request, value any, rev *string) error {
	encoded, err := amjson.Marshal(value)
	if err != nil {
		return err
	}
	*rev = wire.Rev(encoded)
	api.SetETag(r, *rev)
	return api.WriteJSON(r, value)
}

// cookieDomainList returns the domains of the session cookie. The list is empty, but not nil, for a
// host-only cookie.
func cookieDomainList(r *api.Request) []string {
	return append([]string{}, r.Settings.Deployment.Cookies.Domains...)
}

func getCookieDomains(r *api.Request) error {
	d := wire.CookieDomains{ID: "cookieDomains", Domains: cookieDomainList(r)}
	return writeWithRevision(r, &d, &d.Rev)
}

// errNoSession is PingAM's error for a version request without a valid session.
var errNoSession = api.Error{Status: http.StatusForbidden, Message: "No session for request."}

// getVersion responds with the compatible PingAM version and Sojourn's own build information.
func (c Cluster) getVersion(r *api.Request) error {
	build := c.Build
	v := wire.ServerVersion{
		ID:          "version",
		Version:     compatibleAMVersion,
		FullVersion: build.fullVersion(),
		Revision:    build.Revision,
		Date:        build.Date,
	}
	return writeWithRevision(r, &v, &v.Rev)
}

// Build describes the build of the running binary.
type Build struct {
	// Version is Sojourn's release, such as "0.3.0". Revision and Date identify the source commit.
	Version, Revision, Date string
}

// fullVersion formats the build information like PingAM's fullVersion field, omitting unknown
// parts.
func (b Build) fullVersion() string {
	full := "Sojourn " + b.Version + " (PingAM " + compatibleAMVersion + " compatible)"
	if b.Revision != "" {
		full += " Build " + b.Revision
	}
	if b.Date != "" {
		full += " (" + b.Date + ")"
	}
	return full
}
