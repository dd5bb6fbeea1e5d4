package journeys_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/internal/realm"
)

func TestJourneyWithErrorsCanBeDisabledFromTheList(t *testing.T) {
	p := newPublishFixture(t)
	p.storeJourney("Odd", true, node{"Vendor", "UsernameCollectorNode", "", nil})
	p.admin.Get("/journeys").Expect(http.StatusOK, "Odd 1 Enabled")
	p.store(realm.KindNode, nodeID("Vendor"), `{"_type":{"_id":"AcmeNode"},"license":"hush"}`)
	list := p.admin.Get("/journeys").Expect(http.StatusOK, "Odd 1 1 error")
	dialog := p.admin.Get(findLink(t, list, "Disable.*Odd"))
	dialog.Submit("Disable journey", nil).Expect(http.StatusOK, "Odd 1 Disabled")
	list = dialog.Submit("Disable journey", nil).Expect(http.StatusOK, "Odd is disabled")
	p.admin.Get(findLink(t, list, "Enable.*Odd")).Expect(http.StatusOK, "It has 1 error").Submit("Enable journey", nil).Expect(http.StatusOK, "Odd 1 1 error")
	if d, _ := p.Docs.Document(t.Context(), realm.KindNode, realm.Root, nodeID("Vendor")); !strings.Contains(string(d.Body), "hush") {
		t.Errorf("the node has become %s", d.Body)
	}
	for _, name := range []string{"Login", "Password"} {
		p.admin.Post("/journeys/disable?name="+name, checkBoxes("acknowledged")).Expect(http.StatusUnprocessableEntity, "lock administrators out")
	}
}

func TestListHasProvidedJourneys(t *testing.T) {
	p := newPublishFixture(t)
	p.Realms["/"].SignIn[realm.MethodPasskey] = realm.Enabled
	p.storeJourney("Passkey", true, node{"Own", "UsernameCollectorNode", "", nil})
	p.admin.Get("/journeys").Expect(http.StatusOK, "AddPasskey Built in, and provided by a sign-in method Provided", "Passkey 1 Enabled")
}

func TestChainIsShownButNotEdited(t *testing.T) {
	p := newPublishFixture(t)
	p.store(realm.KindAuthChain, "agents", `{"authChainConfiguration":[{"module":"Application","criteria":"REQUIRED"}]}`)
	list := p.admin.Get("/journeys").Expect(http.StatusOK, "agents Authentication chain: Application REQUIRED Chain")
	p.admin.Get(findLink(t, list, "agents")).Expect(http.StatusOK, "Agent Data Store Decision", "generates this journey from the chain")
	p.admin.Get("/journeys/view?name=agents&draft=1").Expect(http.StatusNotFound)
}

func TestMakeDefault(t *testing.T) {
	p := newPublishFixture(t)
	p.admin.Get("/journeys/default?name=Factor").Submit("Make default", checkBoxes("acknowledged")).
		Expect(http.StatusUnprocessableEntity, "no path on which a user reaches Success")
	dialog := p.admin.Get(findLink(t, p.admin.Get("/journeys/view?name=Password").Expect(http.StatusOK, "/XUI/?realm=/&service=Password"), "Make default"))
	dialog.Submit("Make default", nil).Expect(http.StatusBadRequest)
	dialog.Submit("Make default", checkBoxes("acknowledged")).Expect(http.StatusOK, "Password Default")
}

func TestDefaultJourneyMustReachTheLevelOfAdministrators(t *testing.T) {
	p := newPublishFixture(t)
	p.store(realm.KindSettings, realm.DocumentSojourn, `{"administrators":{"level":5}}`)
	p.admin.Get("/journeys/default?name=Password").Submit("Make default", checkBoxes("acknowledged")).Expect(http.StatusUnprocessableEntity, "authentication level 5")
}

func TestNodesOfALargeJourneyFitIntoARequest(t *testing.T) {
	p := newPublishFixture(t)
	p.storeJourney("Large", true, newChain("", 500)...)
	p.admin.Get("/journeys/delete?name=Large").Expect(http.StatusOK, "with 500 nodes")
}
