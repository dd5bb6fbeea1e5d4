package providers

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/providers"
	"sojourn/http/wire"
)

// startTrial starts a test login, and shows the link to the identity provider. The browser follows a
// link, because the Content-Security-Policy forbids a form to redirect to another site.
func startTrial(r *ui.Request, p providers.Provider) error {
	page := ui.Page{Title: "Test login", Template: "trial-start", Width: ui.Narrow, Commands: []string{r.CommandOn("providers test", []string{p.Name})}}
	redirectURI, err := r.Client.ProviderRedirect(r.Context(), r.RealmPath())
	if err != nil {
		return err
	}
	trial, err := r.Client.StartProviderTrial(r.Context(), r.RealmPath(), p.Type, p.Name)
	if client.IsStatus(err, http.StatusBadGateway) {
		page.Alert = r.Explain(err).Message
	} else if err != nil {
		return err
	}
	page.Data = struct {
		Provider         providers.Provider
		URL, RedirectURI string
	}{p, trial.URL, redirectURI}
	return r.Render(page)
}

// trialPage is the result of a test login.
type trialPage struct {
	Provider           providers.Provider
	Result             wire.ProviderTrialResult
	Claims, Attributes []namedValue
}

type namedValue struct{ Name, Value string }

// finishTrial shows the result of a test login. The page at the redirect URI posts the identity
// provider's response to this handler. It responds without a redirect, because the claims are stored
// nowhere for a later request.
func finishTrial(r *ui.Request, p providers.Provider) error {
	response := wire.ProviderTrialResponse{Parameters: map[string]string{}}
	for name := range r.Raw.HTTP.PostForm {
		response.Parameters[name] = r.RawField(name)
	}
	result, err := r.Client.FinishProviderTrial(r.Context(), r.RealmPath(), p.Type, p.Name, response)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{
		Title: "Test login", Template: "trial-result", Commands: []string{r.CommandOn("providers test", []string{p.Name})},
		Data: trialPage{p, result, listValues(result.Claims), listValues(result.Attributes)},
	})
}

// listValues returns the fields of a JSON object in the order of their names, without null values.
// Values other than strings are shown as JSON.
func listValues(object map[string]any) (list []namedValue) {
	for _, name := range slices.Sorted(maps.Keys(object)) {
		text, isString := object[name].(string)
		if !isString {
			encoded, _ := json.Marshal(object[name]) // the value was decoded from JSON
			text = string(encoded)
		}
		if object[name] != nil {
			list = append(list, namedValue{name, text})
		}
	}
	return list
}
