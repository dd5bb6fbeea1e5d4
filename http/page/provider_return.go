package page

import (
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// Some journeys send their visitor to an identity provider, who sends them back to the
// login page. The page has to know the authId then: a cookie keeps it, one for each
// journey, so that two tabs do not meet.

// maxReturn bounds such a cookie, in bytes: browsers drop larger ones. Only journeys that
// their clients carry come near.
const maxReturn = 3800

// returnTime is for how long somebody may be away, in seconds.
const returnTime = 10 * 60

// returnsTo names the cookie of a journey by what its provider sends back unchanged.
func returnsTo(query url.Values) string {
	state := query.Get("state") + query.Get("RelayState")
	sum := sha256.Sum256([]byte(state))
	return wire.ReturnCookiePrefix + base64.RawURLEncoding.EncodeToString(sum[:9])
}

// remember keeps the authId of a journey whose visitor goes elsewhere, and its address.
func (v *view) remember(s *wire.Step, to *form.Redirect) {
	u, err := url.Parse(to.URL)
	kept := string(s.AuthID) + "~" + base64.RawURLEncoding.EncodeToString([]byte(v.query()))
	if err != nil || len(kept) > maxReturn {
		v.r.Logger().Warn("cannot store the login's state before an external redirect", "bytes", len(kept), "err", err)
		return
	}
	query := u.Query()
	for _, field := range to.Data {
		query.Set(field.Label, field.Value)
	}
	c := http.Cookie{Name: returnsTo(query), Value: kept, Path: v.Base + "/XUI", MaxAge: returnTime, HttpOnly: true, SameSite: http.SameSiteLaxMode} //nolint:gosec // Secure follows, where the realm is
	if v.r.Settings.Deployment.Cookies.Secure {                                                                                                      // some come back by a form of the provider's
		c.Secure, c.SameSite = true, http.SameSiteNoneMode
	}
	v.cookies = append(v.cookies, c.String())
}

// comesBack goes on with the journey of somebody who was elsewhere, as the page that they have left: in its realm and
// language, and with links that have nothing of what the provider has sent. It is false for everybody else.
func (p *Pages) comesBack(v *view, sent url.Values) bool {
	name := returnsTo(sent)
	kept, err := v.r.HTTP.Cookie(name)
	if err != nil || !sent.Has("state") && !sent.Has("RelayState") && !sent.Has("code") && !sent.Has("error") {
		return false
	}
	authID, was, _ := strings.Cut(kept.Value, "~")
	raw, err := base64.RawURLEncoding.DecodeString(was)
	query, queryErr := url.ParseQuery(string(raw))
	if err != nil || queryErr != nil {
		return false
	}
	v.sent = []byte(sent.Encode())
	if err := v.r.ReplaceQuery(query.Encode()); err != nil {
		p.outage(v, err)
		return true
	}
	*v = *p.view(v.r)
	v.back, v.Action = true, v.address()
	for _, name := range [...]string{"realm", "authIndexType", "authIndexValue"} { // which no provider chooses
		sent.Del(name)
	}
	maps.Copy(query, sent)
	out := p.post(v, "authenticate", query.Encode(), version, append(wire.AppendString([]byte(`{"authId":`), authID), '}'))
	answer := read(out)
	if out.Status == http.StatusServiceUnavailable {
		fields := map[string]string{fieldAgain: p.sealed([]byte(sent.Encode()), v.r.Now)}
		v.later(out.Header().Get("Retry-After"), step{Text: v.Say.TryAgain, URL: v.Base + ReturnPath, Post: true, Fields: fields})
		return true
	}
	v.Address = v.Action
	v.cookies = append(v.cookies, (&http.Cookie{Name: name, Path: v.Base + "/XUI", MaxAge: -1}).String()) //nolint:gosec // it takes the cookie away
	if answer.Failure != nil && expired(answer.Failure) {
		p.begin(v, bad(v.Say.TooLong), form.Answers{})
		return true
	}
	p.show(v, answer, out, nil, form.Answers{})
	return true
}

// back is where identity providers send people to: the one page that takes posts of other sites, and only from
// browsers that it has sent there.
func (p *Pages) back(v *view) {
	sent := v.r.HTTP.URL.Query()
	if v.r.HTTP.Method == http.MethodPost {
		sent, _ = p.fields(v) // what cannot be read names no journey
	}
	if p.comesBack(v, sent) {
		return
	}
	if host, port, err := net.SplitHostPort(v.r.HTTP.Host); err == nil && host == "localhost" && p.Site == "" && v.r.HTTP.Method == http.MethodGet {
		v.redirect("//127.0.0.1:" + port + v.r.HTTP.URL.RequestURI()) // who tries a server out may have left from its other name
		return
	}
	v.Address = v.Base + "/XUI/"
	v.notice(http.StatusForbidden, bad(v.Say.Elsewhere), link(v.Say.StartAgain, v.Address))
}
