package overview_test

import (
	"context"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/overview"
	"sojourn/http/console/signin"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
)

func TestChecklist(t *testing.T) {
	var setup wire.Setup
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{overview.Screen()}, API: func(c *apitest.Config) {
		c.Ops.Setup = func(context.Context) (wire.Setup, error) { return setup, nil }
	}})
	chief := s.SignIn("/", "chief")
	chief.Get("").Expect(http.StatusOK, "0 of 5 done", "http.publicURL", "Open the MFA policy", "Add an application", "Download a backup")
	for name, browser := range map[string]*consoletest.Browser{"support": s.SignIn("/", "helper"), "a sub-realm's administrator": s.SignIn("/alpha", "local")} {
		if strings.Contains(browser.Get("").Expect(http.StatusOK).Text(), "Finish the setup") {
			t.Errorf("%s sees the checklist", name)
		}
	}
	setup = wire.Setup{PublicURL: "https://login.example.com", Email: true, AdministratorMFA: true, Application: true, LastBackup: new(time.Now().Add(-40 * 24 * time.Hour))}
	chief.Get("").Expect(http.StatusOK, "4 of 5 done", "The latest backup was made 40 days ago.")
	setup.LastBackup = new(time.Now())
	if text := chief.Get("").Text(); strings.Contains(text, "Finish the setup") {
		t.Errorf("the checklist is shown although all steps are done: %s", text)
	}
}

func TestChecklistLinksToTheMFAPolicy(t *testing.T) {
	screens := []ui.Screen{overview.Screen(), signin.Screen()}
	chief := consoletest.New(t, consoletest.Config{Screens: screens, API: func(c *apitest.Config) {
		c.Ops.Setup = func(context.Context) (wire.Setup, error) { return wire.Setup{}, nil }
	}}).SignIn("/", "chief")
	link := regexp.MustCompile(`href="([^"]+)">Open the MFA policy`).FindStringSubmatch(chief.Get("").HTML)[1]
	chief.Get(html.UnescapeString(link)).Expect(http.StatusOK, "Require passkeys", "Save")
}
