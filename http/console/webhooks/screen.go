// Package webhooks is the console's screen for the webhooks that report logouts and send messages.
package webhooks

import (
	"embed"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"strings"

	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/webhooks"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

//go:embed *.html
var files embed.FS

const listPath = "/webhooks"

// Screen returns the screen.
func Screen() ui.Screen {
	const role = realm.Administrator
	return ui.Screen{ParentTab: "Settings", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: listPath, Role: role, Get: list},
		{Path: listPath + "/add", Role: role, Get: add, Post: add},
		{Path: listPath + "/edit", Role: role, Get: withWebhook(edit), Post: withWebhook(edit)},
		{Path: listPath + "/test", Role: role, Get: withWebhook(test), Post: withWebhook(test)},
		{Path: listPath + "/delete", Role: role, Get: withWebhook(remove), Post: withWebhook(remove)},
		{Path: listPath + "/retry", Role: role, Post: retry},
	}}
}

// withWebhook returns a route handler that loads the webhook in the parameter "name", and passes it to handle.
func withWebhook(handle func(*ui.Request, webhooks.Webhook) error) func(*ui.Request) error {
	return func(r *ui.Request) error {
		w, err := webhooks.Find(r.Context(), r.Client, r.RealmPath(), r.Query("name"))
		if errors.Is(err, webhooks.ErrNotFound) {
			return ui.NotFound("The webhook does not exist", "It may have been deleted.")
		}
		if err != nil {
			return err
		}
		return handle(r, w)
	}
}

// listView is the data of the template "webhooks".
type listView struct {
	Webhooks []webhooks.Webhook
	Triggers map[string][]trigger // by the webhook's name
	Failures []failure
}

// failure is a call of a webhook whose latest attempt has failed.
type failure struct {
	wire.Job

	Webhook string
}

const maxFailures = 20

// trigger is a reason for which a journey calls a webhook.
type trigger struct{ Event, Journey string }

// findTriggers returns the triggers in the realm's published journeys, by the name of the webhook.
func findTriggers(r *ui.Request) (map[string][]trigger, error) {
	events := map[changelog.WebhookEvent]string{changelog.WebhookLogout: "Logouts", changelog.WebhookCode: "One-time codes", changelog.WebhookPush: "Push notifications"}
	index, err := r.Client.JourneyIndex(r.Context(), r.RealmPath(), client.JourneyIndexQuery{})
	triggers := map[string][]trigger{}
	for _, journey := range index.Journeys {
		for _, call := range journey.Webhooks {
			triggers[call.Webhook] = append(triggers[call.Webhook], trigger{Event: events[call.Event], Journey: journey.Name})
		}
	}
	return triggers, err
}

func list(r *ui.Request) (err error) {
	var view listView
	if view.Webhooks, err = webhooks.List(r.Context(), r.Client, r.RealmPath()); err != nil {
		return err
	}
	if view.Triggers, err = findTriggers(r); err != nil {
		return err
	}
	jobs, err := r.Client.Jobs(r.Context(), r.RealmPath())
	if err != nil {
		return err
	}
	for _, job := range jobs {
		// A destination has the form "[logout ]webhook NAME in REALM".
		name, isWebhook := strings.CutPrefix(strings.TrimPrefix(job.Destination, "logout "), "webhook ")
		if isWebhook && job.Error != "" && realm.Name(job.Realm).Key() == r.Realm.Key() {
			view.Failures = append(view.Failures, failure{Job: job, Webhook: strings.TrimSuffix(name, " in "+job.Realm)})
		}
	}
	slices.SortStableFunc(view.Failures, func(a, b failure) int { return b.Created.Compare(a.Created) })
	view.Failures = view.Failures[:min(len(view.Failures), maxFailures)]
	return r.Render(ui.Page{Title: "Webhooks", Template: "webhooks", Data: view, Commands: []string{r.Command("webhooks", "list"), r.Command("jobs", "list")}})
}

func retry(r *ui.Request) error {
	err := r.Client.RetryJob(r.Context(), r.RealmPath(), r.Field("id"))
	if err != nil && !client.IsStatus(err, http.StatusNotFound) { // a call that has succeeded is gone
		return err
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: "The call is being repeated. If it fails again, it returns to this list."})
}

// test calls a webhook once, with sample values.
func test(r *ui.Request, w webhooks.Webhook) error {
	dialog := ui.Dialog{
		Title: "Test " + w.Name, Form: ui.Form{Submit: "Send a test", Cancel: r.URL(listPath)},
		Intro: "This sends a real request to " + w.Host() + ". ${WebhookEventType} is TEST, ${text} is a sample, and session properties are not replaced.",
	}
	if strings.Contains(w.URL+w.Body, "${to}") {
		dialog.Form.Fields = []ui.Field{{Name: "to", Label: "Recipient", Placeholder: "+15550100000", Required: true, Help: "The value of ${to}."}}
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := r.Client.TestWebhook(r.Context(), r.RealmPath(), w.Name, r.Field("to")); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), ui.Notice{Text: w.Host() + " has accepted the test."})
}

func remove(r *ui.Request, w webhooks.Webhook) error {
	triggers, err := findTriggers(r)
	if err != nil {
		return err
	}
	notice := ui.Notice{Text: "The webhook " + w.Name + " was deleted.", Command: r.CommandOn("webhooks remove", []string{w.Name})}
	dialog := ui.Dialog{
		Title: "Delete the webhook " + w.Name + "?", Intro: "You cannot undo this.", Commands: []string{notice.Command},
		Form: ui.Form{Submit: "Delete webhook", Destructive: true, Cancel: r.URL(listPath), Fields: []ui.Field{{Type: ui.Hidden, Name: revisionField, Value: w.Revision}}},
	}
	for _, t := range triggers[w.Name] {
		dialog.Effects = append(dialog.Effects, t.Event+" of the journey "+t.Journey+" will no longer be sent.")
	}
	if dialog.Effects == nil {
		dialog.Effects = []string{"No journey uses it."}
	}
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	if err := r.Client.DeleteWebhookIfMatch(r.Context(), r.RealmPath(), w.Name, r.Field(revisionField)); err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(listPath), notice)
}
