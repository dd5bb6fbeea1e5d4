package applications

import (
	"cmp"
	"slices"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/clients"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// findPathRule returns the position of the application's rule whose String is scope, or -1.
func findPathRule(app wire.ForwardAuthApp, scope string) int {
	return slices.IndexFunc(app.Rules, func(rule wire.PathRule) bool { return rule.String() == scope })
}

// editPathRule adds a rule to a forward auth application, or changes the one that the request names.
func editPathRule(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	app, err := loadProxied(r)
	if err != nil {
		return err
	}
	var old wire.PathRule
	if i := findPathRule(app, r.Query("rule")); i >= 0 {
		old = app.Rules[i]
		app.Rules = slices.Delete(app.Rules, i, i+1)
	}
	dialog, err := newPathRuleDialog(r, app, old)
	if err != nil {
		return err
	}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	rule := wire.PathRule{
		Path: r.Field("path"), Methods: r.Fields("method"), AllowedGroups: ui.SplitLines(r.Fields("group")...), RequireMFA: r.Checked("require-mfa"), Deny: r.Checked("deny"),
	}
	if slices.ContainsFunc(app.Rules, rule.HasSameScope) {
		return r.RenderDialog(dialog, ui.Invalid("path", "A rule for this path and these methods already exists. Edit that one instead."))
	}
	app.SetRule(rule)
	if err := r.Client.PutForwardAuthApp(r.Context(), r.RealmPath(), app); err != nil {
		problem := r.Explain(err)
		field := problem.Cause.Field[strings.LastIndexByte(problem.Cause.Field, '.')+1:]
		problem.Field = map[string]string{"path": "path", "allowedGroups": "group", "deny": "deny"}[field]
		return r.RenderDialog(dialog, problem)
	}
	notes := clients.Options{Groups: rule.AllowedGroups}.WarnOfMissingReferences(r.Context(), r.Client, r.RealmPath())
	notice := ui.Notice{Text: "The rule for " + rule.String() + " has been saved. It applies at once.", Warnings: warningsOf(notes), Command: setRuleCommand(r, app, rule)}
	return r.Redirect(r.URL(proxiedPath, "name", app.ID), notice)
}

func newPathRuleDialog(r *ui.Request, app wire.ForwardAuthApp, rule wire.PathRule) (ui.Dialog, error) {
	groups, err := newGroupField(r, rule.AllowedGroups)
	groups.Help = "Without a group, the path is open to everybody who can use the application."
	if groups.Type != ui.Checkboxes {
		groups.Help = "One on each line. " + groups.Help
	}
	methods := ui.Field{Type: ui.Checkboxes, Name: "method", Label: "Methods", Values: rule.Methods, Help: "If none is selected, the rule covers all. GET includes HEAD."}
	for _, method := range realm.RuleMethods() {
		methods.Options = append(methods.Options, ui.Option{Value: method})
	}
	return ui.Dialog{
		Title: "Restrict a path of " + cmp.Or(app.Name, app.ID),
		Intro: "A request must meet the application's own requirements, and every rule that covers it.",
		Form: ui.Form{Submit: "Save rule", Cancel: r.URL(proxiedPath, "name", app.ID), Fields: []ui.Field{
			{Name: "path", Label: "Path", Value: rule.Path, Required: true, Code: true, Placeholder: "/admin/*", Help: "The rule covers this path and everything below it. * stands for any text."},
			groups, mfaField(rule.RequireMFA),
			{Type: ui.Checkbox, Name: "deny", Label: "Refuse everybody", Checked: rule.Deny},
			methods,
		}},
	}, err
}

func methodFlags(rule wire.PathRule) []string {
	if len(rule.Methods) == 0 {
		return nil
	}
	return []string{"--method", strings.Join(rule.Methods, ",")}
}

func setRuleCommand(r *ui.Request, app wire.ForwardAuthApp, rule wire.PathRule) string {
	flags := methodFlags(rule)
	for _, group := range rule.AllowedGroups {
		flags = append(flags, "--group", group)
	}
	if rule.RequireMFA {
		flags = append(flags, "--require-mfa")
	}
	if rule.Deny {
		flags = append(flags, "--deny")
	}
	return r.CommandOn("forward-auth set-rule", []string{app.ID, rule.Path}, flags...)
}

// removePathRule removes the rule that the submitted form names.
func removePathRule(r *ui.Request) error {
	if r.FromFiles() {
		return errFromFiles
	}
	notice := ui.Notice{Text: "The rule was removed."}
	if err := client.RetryOnConflict(r.Context(), func() error {
		app, err := loadProxied(r)
		i := findPathRule(app, r.Field("rule"))
		if err != nil || i < 0 { // the form may have been sent twice
			return err
		}
		notice.Command = r.CommandOn("forward-auth remove-rule", []string{app.ID, app.Rules[i].Path}, methodFlags(app.Rules[i])...)
		app.Rules = slices.Delete(app.Rules, i, i+1)
		return r.Client.PutForwardAuthApp(r.Context(), r.RealmPath(), app)
	}); err != nil {
		return err
	}
	return r.Redirect(r.URL(proxiedPath, "name", r.Query("name")), notice)
}
