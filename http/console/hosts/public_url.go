package hosts

import (
	"net/http"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

const (
	publicURLPath = "/public-url"
	// riskField holds the risk that the viewer was asked to acknowledge.
	riskField = "risk"
)

func editPublicURL(r *ui.Request) error {
	setup, err := r.Client.Setup(r.Context())
	if err != nil {
		return err
	}
	stored, rev, err := r.Client.PublicURL(r.Context())
	if err != nil {
		return err
	}
	page := newPublicURLForm(r, setup, stored)
	if err := page.Form.Merge(r); err != nil {
		return page.render(r, err)
	}
	if !r.IsPost() {
		if setup.PublicURL == "" {
			page.Form.Fields[0].Value = guessOrigin(r)
			page.SuggestsOrigin = true
		}
		return page.render(r, nil)
	}
	if !setup.InFile.PublicURL {
		stored.URL = r.Field("url")
	}
	if !setup.InFile.CookieDomains {
		stored.CookieDomains = splitList(r.Field("cookieDomains"))
	}
	if isTest(r) {
		page.Result = "The URL leads to this cluster."
		err := r.Client.TestPublicURL(r.Context(), stored)
		page.Passed = err == nil
		return page.render(r, err)
	}
	if stored.URL != "" && !setup.InFile.PublicURL && stored.URL != setup.PublicURL {
		if err := checkReachable(r, stored); err != nil {
			return page.render(r, err)
		}
	}
	err = r.Client.SetPublicURLIfMatch(r.Context(), rev, stored, true)
	if client.IsStatus(err, http.StatusUnprocessableEntity) {
		risk := r.Explain(err).Message
		page.Form.Fields = append(page.Form.Fields, ui.Acknowledgment(risk), ui.Field{Type: ui.Hidden, Name: riskField})
		if r.Field(riskField) != risk || r.CheckAcknowledgment() != nil {
			r.Raw.HTTP.PostForm.Set(riskField, risk)
			return page.render(r, ui.Invalid("", "Nothing was saved yet. Read the warning below, and check its box to continue."))
		}
		err = r.Client.SetPublicURLIfMatch(r.Context(), rev, stored, false)
	}
	if err != nil {
		return page.render(r, err)
	}
	return r.Redirect(r.URL(publicURLPath), ui.Notice{Text: "The change was saved, and applies on every member."})
}

// checkReachable catches a typo: the URL must be the browser's own, or else pass the test.
func checkReachable(r *ui.Request, public wire.PublicURL) error {
	if strings.TrimSuffix(public.URL, "/") == r.Raw.HTTP.Header.Get("Origin") {
		return nil
	}
	err := r.Client.TestPublicURL(r.Context(), public)
	if client.IsStatus(err, http.StatusBadGateway) {
		return ui.Invalid("url", r.Explain(err).Message+" If only browsers can reach that URL, open the console there and save it again.")
	}
	return err
}

// guessOrigin returns the origin that the browser probably uses. The page's script corrects it.
func guessOrigin(r *ui.Request) string {
	if r.Raw.HTTP.TLS != nil || r.Raw.HTTP.Header.Get("X-Forwarded-Proto") == "https" {
		return "https://" + r.Raw.HTTP.Host
	}
	return "http://" + r.Raw.HTTP.Host
}

func newPublicURLForm(r *ui.Request, setup wire.Setup, stored wire.PublicURL) testedForm {
	page := testedForm{Title: "Public URL", Intro: "Tokens, passkeys and links in emails of all realms depend on this URL. A change needs no restart."}
	address := ui.Field{
		Type: ui.URL, Name: "url", Label: "Public URL", Value: stored.URL, Placeholder: "https://login.example.com", Required: stored.URL == "",
		Help: "The URL at which users reach this cluster, without a path. With https, browsers send the session cookie only over HTTPS.",
	}
	domains := ui.Field{
		Name: "cookieDomains", Label: "Cookie domains", Value: strings.Join(stored.CookieDomains, ", "), Placeholder: "example.com",
		Help: "Only forward auth needs this: a domain that covers the public URL and your applications. Every host in it receives the session cookie.",
	}
	if setup.InFile.PublicURL {
		address.Value = setup.PublicURL
		address.Disabled = true
		address.Help = "This member's configuration file sets http.publicURL. To manage the URL here, remove it from the file of every member."
	}
	if setup.InFile.CookieDomains {
		domains.Value = strings.Join(setup.CookieDomains, ", ")
		domains.Disabled = true
		domains.Help = "This member's configuration file sets cookie.domains. To manage them here, remove it from the file of every member."
	} else if !slices.Equal(stored.CookieDomains, setup.CookieDomains) {
		page.Notes = []string{"These cookie domains are not in effect. Either the global setting cookieDomains overrides them, or they do not cover the public URL."}
	}
	page.Form = ui.Form{Fields: []ui.Field{address, domains}, Cancel: r.URL("")}
	if !address.Disabled || !domains.Disabled {
		page.Form.Submit = "Save"
	}
	return page
}
