package amimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/manage/migration"
	"sojourn/http/wire"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
)

// Options configures an import.
type Options struct {
	// Source, if set, selects one realm of the export. Target, if set, is the name that the only realm gets.
	Source, Target realm.Name
	Values         Values
	// StockChain supplies PingAM's stock chain ldapService and module DataStore, if the export names but lacks them.
	StockChain bool
	// Global also imports the global settings that realms inherit.
	Global bool
	DryRun bool
}

// Import stores what it can of an export, and reports on all of it. After an error, the report has the realms that
// were done before. The error is a *SelectionError if the options do not fit the export.
func Import(ctx context.Context, c *client.Client, e *Export, o Options) (migration.Report, error) {
	report := migration.Report{DryRun: o.DryRun, Sections: []migration.Section{}}
	o.Values = o.Values.withVariables(e.objects)
	selected, err := e.selectRealms(o)
	if err != nil {
		return report, err
	}
	global := e.newPlan(o, "", realm.Root)
	if err := global.importGlobal(ctx, c, selected); err != nil {
		return report, fmt.Errorf("import the global settings: %w", err)
	}
	for _, r := range selected.realms {
		p := e.newPlan(o, r.name, r.target)
		login, err := p.importRealm(ctx, c, r.objects, selected.global)
		if err != nil {
			return report, fmt.Errorf("import into realm %s: %w", r.target, err)
		}
		report.Sections = append(report.Sections, migration.Section{Source: string(r.name), Target: string(r.target), Items: p.items(), Login: login})
		for _, u := range p.units {
			if u.Status == migration.Blocked && u.isRefused {
				report.Placeholders = append(report.Placeholders, u.missing...)
			}
		}
	}
	slices.Sort(report.Placeholders)
	report.Placeholders = slices.Compact(report.Placeholders)
	for _, name := range e.others {
		if !e.dir.WasRead(name) {
			global.report(migration.Item{Kind: "file", Name: name, File: name, Status: migration.Unused, Reason: "it is not JSON, and nothing imported refers to it"})
		}
	}
	if len(global.units) > 0 {
		report.Sections = slices.Insert(report.Sections, 0, migration.Section{Items: global.items()})
	}
	return report, nil
}

func (e *Export) newPlan(o Options, source, target realm.Name) *plan {
	return &plan{Options: o, export: e, source: source, target: target, stored: map[key]changelog.Document{}, byKey: map[key]*unit{}}
}

// importGlobal handles the objects that belong to no selected realm.
func (p *plan) importGlobal(ctx context.Context, c *client.Client, s selection) error {
	if p.Global {
		if err := p.fetchStored(ctx, c); err != nil {
			return err
		}
		if err := p.fetchSettings(ctx, c); err != nil {
			return err
		}
	}
	for _, name := range s.skipped {
		p.report(migration.Item{Kind: "realm", Name: string(name), Status: migration.Unused, Reason: "it is not selected, or is internal to PingAM"})
	}
	for _, o := range s.global {
		isShared := o.Kind == realm.KindScript || o.Kind == realm.KindEmailTemplate || o.Kind == amexport.KindTerms
		switch {
		case isShared && len(s.realms) > 0 && (o.IsGlobal || o.Kind != realm.KindScript): // each realm reports it
		case o.Kind == realm.KindSettings && o.IsGlobal:
			p.addGlobalSettings(o)
		default:
			p.report(p.describeOther(o))
		}
	}
	if len(p.byKey) == 0 {
		return nil
	}
	p.reviewSecurity()
	p.reviewSettings()
	_, err := (&transfer{plan: p, client: c, keepsAccess: true}).run(ctx)
	return err
}

// importRealm stores a realm's objects, and returns the trial of its default login.
func (p *plan) importRealm(ctx context.Context, c *client.Client, objects, shared []amexport.Object) (*changelog.LoginTrial, error) {
	if _, err := realm.Parse(string(p.target)); err != nil {
		p.blockRealm(objects, err.Error(), "Import it separately, under another name.")
		return nil, nil //nolint:nilnil // there is no login to try
	}
	if p.Source == "" && slices.ContainsFunc(objects, func(o amexport.Object) bool {
		return o.Kind == realm.KindRealm && decodeObject(o.Body)["active"] == false
	}) {
		p.blockRealm(objects, "it is inactive in PingAM, and would be active here", "To import it anyway, select it as the source realm.")
		return nil, nil //nolint:nilnil // there is no login to try
	}
	if err := p.fetchStored(ctx, c); err != nil {
		return nil, err
	}
	if err := p.fetchSettings(ctx, c); err != nil {
		return nil, err
	}
	t := &transfer{plan: p, client: c, triesLogin: true}
	if err := t.findCurrentLogin(ctx); err != nil {
		return nil, err
	}
	p.addRealm(objects, shared)
	login, err := t.run(ctx)
	if login != nil && login.Result == changelog.LoginFails && !t.hasKeptLogin {
		p.reportLogin(*login, login.Reason)
	}
	return login, err
}

func (p *plan) blockRealm(objects []amexport.Object, reason, next string) {
	p.report(migration.Item{
		Kind: "realm", Name: string(p.source), Status: migration.Blocked, Next: next,
		Reason: fmt.Sprintf("none of its %d objects was imported: %s", len(objects), reason),
	})
}

// fetchStored reads the configuration of the target realm, if that exists.
func (p *plan) fetchStored(ctx context.Context, c *client.Client) error {
	stored, err := c.ExportConfiguration(ctx, string(p.target), false)
	if failure, isFailure := errors.AsType[*client.Error](err); isFailure && failure.Cause().Code == wire.CodeUnknownRealm {
		return nil
	} else if client.IsStatus(err, http.StatusNotFound) {
		return errOldServer
	} else if err != nil {
		return err
	}
	for _, d := range stored.Documents {
		if d.Realm == string(p.target) || d.Kind == string(realm.KindRealm) {
			p.stored[keyOf(d.Address)] = d
		}
	}
	return nil
}

// fetchSettings sets inForce, after fetchStored.
func (p *plan) fetchSettings(ctx context.Context, c *client.Client) error {
	isNew := p.target != realm.Root && !p.isStored(key{kind: realm.KindRealm, id: string(p.target)})
	from := string(p.target)
	if isNew || p.source == "" {
		from = client.Global
	}
	all, err := c.SettingsInForce(ctx, from)
	p.inForce = map[string]wire.SettingInForce{}
	for _, s := range all {
		if isNew {
			s.Inherited = nil // it inherits the value itself
		}
		p.inForce[s.ID] = s
	}
	return err
}

var errOldServer = errors.New("the server is older than release 0.5.0")

// Settings returns the bodies of one realm's settings and OAuth clients by ID, and the number of other objects.
// o.Target must be set. If it is "", the result has the global settings instead.
func (e *Export) Settings(o Options) (documents, clients map[string]json.RawMessage, others int, _ error) {
	documents = map[string]json.RawMessage{}
	clients = map[string]json.RawMessage{}
	o.Values = o.Values.withVariables(e.objects)
	objects := slices.DeleteFunc(slices.Clone(e.objects), func(object amexport.Object) bool { return !object.IsGlobal })
	if o.Target != "" {
		selected, err := e.selectRealms(o)
		if _, isAmbiguous := errors.AsType[*SelectionError](err); isAmbiguous && o.Source == "" {
			o.Source = o.Target
			selected, err = e.selectRealms(o)
		}
		if err != nil || len(selected.realms) == 0 {
			return nil, nil, 0, err
		}
		objects = selected.realms[0].objects
	}
	for _, object := range objects {
		body, found := o.Values.readBody(object)
		switch {
		case object.Err != nil:
			return nil, nil, 0, fmt.Errorf("%s: %w", object.File, object.Err)
		case object.Kind == realm.KindSettings:
			documents[object.ID] = encode(body)
		case object.Kind == realm.KindClient && len(found.missing) > 0:
			return nil, nil, 0, fmt.Errorf("client %.100q: the placeholder %.100q has no value", object.ID, found.missing[0])
		case object.Kind == realm.KindClient:
			delete(body, groupSojourn)
			clients[object.ID] = encode(body)
		}
	}
	return documents, clients, len(e.objects) - len(documents) - len(clients), nil
}
