package admin

import (
	"cmp"
	"context"
	"encoding/json"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/journeytest"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// loginTrial is a realm's default login, as a change would leave it.
type loginTrial struct {
	journey string
	// subject has no journeys if the realm lacks the default one.
	subject journeytest.Subject
}

// prepareTrial collects what the sandbox needs to run the default journey after the change. It omits the secrets.
func (a *applyReview) prepareTrial(name realm.Name, layers settings.Layers, after *realm.Settings) (loginTrial, error) {
	journey := after.DefaultTree
	trial := loginTrial{journey: journey, subject: journeytest.Subject{Realm: name}}
	set, err := lockoutCheck{Config: a.Config, r: a.r, tx: a.tx, realm: name, after: after}.loadJourneys(journey)
	if err != nil || set.Trees[journey] == nil {
		return trial, err
	}
	dependencies, _ := set.Dependencies(journey)
	for _, inner := range dependencies.Trees {
		if j, exists := set.Journey(inner); exists && inner != journey {
			trial.subject.Journeys = append(trial.subject.Journeys, a.NodeTypes.OmitJourneySecrets(j))
		}
	}
	main, _ := set.Journey(journey)
	scripts, errScripts := a.tx.Documents(a.r.Context(), realm.KindScript, name)
	for _, d := range scripts {
		main.Scripts[d.ID], _ = tree.DecodeScript(d.Body) // the service has accepted it
	}
	templates, errTemplates := a.tx.Documents(a.r.Context(), realm.KindEmailTemplate, name)
	for _, d := range templates {
		main.EmailTemplates[d.ID] = d.Body
	}
	providers, errProviders := a.tx.Documents(a.r.Context(), realm.KindIdentityProvider, name)
	main.Providers = map[string]json.RawMessage{}
	for _, d := range providers {
		main.Providers[d.ID], _ = realm.RedactProvider(d.Body) // the service has accepted it
	}
	trial.subject.Journeys = append(trial.subject.Journeys, a.NodeTypes.OmitJourneySecrets(main))
	effective, errSettings := layers.EffectiveSettings()
	for _, s := range effective {
		trial.subject.Settings = append(trial.subject.Settings, wire.SettingInForce{Document: s.Document, Setting: s.Path, Value: s.Value, Origin: string(s.Origin)})
	}
	return trial, cmp.Or(errScripts, errTemplates, errProviders, errSettings)
}

// runTrials signs test users in to each default login.
func (c Config) runTrials(ctx context.Context, trials []loginTrial) (results []changelog.LoginTrial) {
	for _, trial := range trials {
		result := changelog.LoginTrial{Realm: string(trial.subject.Realm), Journey: trial.journey, Result: changelog.LoginUnknown}
		switch {
		case len(trial.subject.Journeys) == 0:
			result.Result = changelog.LoginFails
			result.Reason = "the realm has no journey or chain of this name, so its login page does not work"
		case c.Sandbox != nil:
			s := c.Sandbox.TrySignIn(ctx, trial.subject)
			result.Result = map[journeytest.Admission]changelog.LoginResult{
				journeytest.Admitted: changelog.LoginWorks, journeytest.Stopped: changelog.LoginFails, journeytest.Unknown: changelog.LoginUnknown,
			}[s.Admission]
			result.Reason = s.Reason
		}
		results = append(results, result)
	}
	return results
}
