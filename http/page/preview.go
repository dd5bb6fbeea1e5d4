package page

import (
	"bytes"
	"net/url"

	"sojourn/actors/callback"
	"sojourn/http/api"
	"sojourn/http/page/form"
	"sojourn/http/wire"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// RenderPreview returns a realm's login page with a theme that need not be stored, in the given
// language. It shows a username and password form with the realm's real links, and starts no login. The
// page has no script and cannot be operated. The caller must restrict it with a Content-Security-Policy.
// problem, if not empty, is shown as an error message.
func (p *Pages) RenderPreview(r *api.Request, realmName realm.Name, theme realm.Theme, languageTag, problem string) ([]byte, error) {
	stored, err := r.RealmSettings(realmName)
	if err != nil {
		return nil, err
	}
	settings := *stored
	settings.Theme = theme
	request := &api.Request{HTTP: r.HTTP.Clone(r.Context()), Base: r.Base, Realm: realmName, Settings: &settings, Now: r.Now}
	request.HTTP.URL = &url.URL{Path: r.Base + "/XUI/"}
	v := &view{
		p: p, r: request, Base: r.Base, compiledTheme: p.themes.compile(&settings),
		Template: "form", IsFirstStep: true, IsPreview: true,
	}
	v.Locale = v.withCustomMessages(p.languages.Negotiate(languageTag, settings.Locale))
	f := form.New(&wire.Step{Callbacks: []callback.Callback{callback.NewName("User Name", ""), callback.NewPassword("Password")}}, v.Locale, form.Answers{})
	for i := range f.Fields {
		f.Fields[i].Focus = false
	}
	v.Form, v.Title = &f, v.Locale.SignIn
	if problem != "" {
		v.Alert = errorAlert(language.Notice{Summary: problem})
	}
	p.addFormLinks(v)
	var page bytes.Buffer
	if err := p.template.ExecuteTemplate(&page, "page", v); err != nil {
		return nil, err
	}
	return page.Bytes(), nil
}
