package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/service/config"
	"sojourn/http/service/journeys"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// configurationOperations returns the operations on the whole configuration of a realm and its sub-realms.
func (c Config) configurationOperations() []api.Operation {
	const path = "sojourn/configuration"
	return []api.Operation{
		{Method: "GET", Path: path, Run: c.exportConfiguration},
		{Method: "POST", Path: path, Action: "apply", Run: c.applyConfiguration},
	}
}

func (c Config) exportConfiguration(r *api.Request) error {
	reveal := r.Query.Get("includeSecrets") == "true"
	if reveal {
		if err := r.RequireRecentLogin(); err != nil {
			return err
		}
	}
	service, err := c.serviceFor(r)
	if err != nil {
		return err
	}
	documents, err := service.Export(r.Context(), r.Realm, reveal)
	if err != nil {
		return err
	}
	return api.WriteJSON(r, changelog.Configuration{Documents: documents})
}

// applyConfiguration makes the stored configuration equal to the one in the body, and responds with the differences.
func (c Config) applyConfiguration(r *api.Request) error {
	desired, err := c.parseConfiguration(r)
	if err != nil {
		return err
	}
	if c.Service, err = c.serviceFor(r); err != nil {
		return err
	}
	isDryRun := r.Query.Get("dryRun") == "true"
	var difference config.Difference
	var review applyReview
	change := func(tx *config.Tx) (err error) {
		c.documents = tx
		review = applyReview{Config: c, r: r, tx: tx, triesLogins: isDryRun && r.Query.Get("tryLogins") == "true"}
		if difference, err = tx.Reconcile(r.Context(), desired); err != nil {
			return err
		}
		return cmp.Or(c.completeApply(r, tx, isDryRun), review.run(desired.Realms))
	}
	var result config.Result
	if isDryRun {
		result, err = c.Service.DryRun(r.Context(), change)
	} else {
		result, err = c.Service.Apply(r.Context(), r.Logger(), change)
	}
	if refusals, isRefused := errors.AsType[config.Refusals](err); isRefused {
		return writeRefusals(r, refusals)
	} else if _, isLockout := errors.AsType[*journeys.LockoutError](err); isLockout {
		return explainJourneyError(err)
	} else if err != nil {
		return err
	}
	return api.WriteJSON(r, changelog.Outcome{
		Changes: append([]changelog.RealmChange{}, difference.Changes...), LeftOver: config.Remarks(difference.LeftOver),
		Warnings: config.Remarks(slices.Concat(result.Warnings, difference.Unresolved, review.warnings)), Refused: []changelog.Remark{},
		Logins: c.runTrials(r.Context(), review.trials),
	})
}

// parseConfiguration returns what the request wants stored. All of it must be within the request's realm.
func (c Config) parseConfiguration(r *api.Request) (config.Desired, error) {
	raw, err := r.Body()
	if err != nil {
		return config.Desired{}, err
	}
	var body changelog.Configuration
	if json.Unmarshal(raw, &body) != nil {
		return config.Desired{}, api.ErrNotJSON
	}
	prune := r.Query.Get("prune") == "true"
	desired := config.Desired{
		Global: body.Global, KeepsBaseline: true, IsIndivisible: true,
		Deletes: func(d realm.Document) bool { return prune && !c.Service.Kinds.Of(d.Kind).HasData },
	}
	var owners []realm.Name
	if body.Global {
		owners = append(owners, realm.Root)
	}
	for _, name := range body.Realms {
		desired.Realms = append(desired.Realms, realm.Name(name))
	}
	for _, sent := range body.Documents {
		d := config.DocumentOf(sent)
		if c.Service.Kinds.Of(d.Kind).NamesHosts {
			if err := r.Authorize(api.TopLevel); err != nil {
				return desired, err
			}
		}
		desired.Documents = append(desired.Documents, d)
		owners = append(owners, config.OwnerOf(d))
	}
	for _, name := range slices.Concat(owners, desired.Realms) {
		if parsed, err := realm.Parse(string(name)); err != nil || parsed != name || !name.IsWithin(r.Realm) {
			return desired, api.BadRequest(fmt.Sprintf("The realm %.100q is not within %s", name, r.Realm))
		}
	}
	return desired, nil
}

// completeApply authorizes the writes of tx, and initializes its new realms.
func (c Config) completeApply(r *api.Request, tx *config.Tx, isDryRun bool) error {
	writes := tx.Writes()
	if r.Realm != realm.Root && slices.ContainsFunc(writes, func(w config.Write) bool { return c.Service.Kinds.Of(w.Kind).Shared }) {
		return api.Error{Status: http.StatusForbidden, Message: "Creating a realm or changing its aliases needs a request to the top-level realm"}
	}
	if len(writes) > 0 && !isDryRun {
		if err := cmp.Or(r.RequireRecentLogin(), c.authorizeSettings(r, tx)); err != nil {
			return err
		}
		if err := c.checkDirectoryLockout(r, tx); err != nil {
			return err
		}
	}
	for _, name := range tx.NewRealms() {
		if err := c.initializeRealm(r, tx, name); err != nil {
			return err
		}
	}
	return nil
}

// writeRefusals responds with an error that lists all invalid documents.
func writeRefusals(r *api.Request, refusals config.Refusals) (err error) {
	const status = http.StatusUnprocessableEntity
	r.Buf, err = amjson.Marshal(struct {
		Code    int                `json:"code"`
		Reason  string             `json:"reason"`
		Message string             `json:"message"`
		Refused []changelog.Remark `json:"refused"`
	}{Code: status, Reason: http.StatusText(status), Message: "Nothing was changed, because the configuration is invalid", Refused: config.Remarks(refusals)})
	if err == nil {
		r.Write(status, r.Buf)
	}
	return err
}
