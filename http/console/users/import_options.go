package users

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/userimport"
	"sojourn/internal/users/userfile"
)

// leaveOut is the target of a column that is not imported.
const leaveOut = "-"

// importOptions holds the options that an administrator chooses on the preview page of a user import.
// Empty lists and maps are nil.
type importOptions struct {
	Overwrite, PlaintextPasswords bool
	// Targets maps a column to the name under which it is read, or to leaveOut.
	Targets       map[string]string
	GroupMappings []string // in the form FROM=TO
	SourceRealm   string
}

// readImportOptions returns the options in the submitted form of a preview.
func readImportOptions(r *ui.Request) importOptions {
	o := importOptions{Overwrite: r.Checked("overwrite"), PlaintextPasswords: r.Checked("plaintext"), SourceRealm: r.Field("sourceRealm")}
	o.GroupMappings = append(o.GroupMappings, r.Lines("groupMappings")...)
	targets := map[string]string{}
	for i, column := range r.Fields("column") {
		if target := r.Field("target" + strconv.Itoa(i)); target != "" {
			targets[column] = target
		}
	}
	if column := r.Field("nameColumn"); column != "" {
		targets[column] = "userName"
	}
	if len(targets) > 0 {
		o.Targets = targets
	}
	return o
}

// newImporter returns an importer with the options and the realm's policy.
func (o importOptions) newImporter(r *ui.Request) (*userimport.Importer, error) {
	groups, err := userimport.ParseGroupMappings(o.GroupMappings)
	if err != nil {
		return nil, ui.Invalid("", "The group mapping "+err.Error())
	}
	im := &userimport.Importer{ImportOptions: client.ImportOptions{Overwrite: o.Overwrite}, Options: userfile.Options{
		Now: r.Now(), Fields: map[string][]string{}, Groups: groups, SourceRealm: o.SourceRealm,
		PlaintextPasswords: o.PlaintextPasswords, RejectUnusablePasswords: true,
	}}
	for column, target := range o.Targets {
		if im.Options.Fields[column] = nil; target != leaveOut {
			im.Options.Fields[column] = []string{target}
		}
	}
	return im, im.ReadPolicy(r.Context(), r.Client, r.RealmPath())
}

// command returns the command that imports a file with the options.
func (o importOptions) command(r *ui.Request, fileName string) string {
	args := []string{"users", "import", "./" + fileName}
	for _, column := range slices.Sorted(maps.Keys(o.Targets)) {
		if target := o.Targets[column]; target == leaveOut {
			args = append(args, "--drop", column)
		} else {
			args = append(args, "--map", column+"="+target)
		}
	}
	for _, mapping := range o.GroupMappings {
		args = append(args, "--map-group", mapping)
	}
	if o.SourceRealm != "" {
		args = append(args, "--source-realm", o.SourceRealm)
	}
	if o.Overwrite {
		args = append(args, "--overwrite")
	}
	if o.PlaintextPasswords {
		args = append(args, "--plaintext-passwords")
	}
	return r.Command(args...)
}

// formFields returns the fields for the options other than the columns. Their help texts name the
// command-line flags, because the importer's messages refer to those flags. askForNameColumn adds a
// field for a file whose columns are unknown.
func (o importOptions) formFields(askForNameColumn bool) (common, rare []ui.Field) {
	if askForNameColumn {
		common = append(common, ui.Field{Name: "nameColumn", Label: "Column with the user name", Help: "For a table whose columns were not recognized."})
	}
	common = append(common,
		ui.Field{
			Name: "overwrite", Label: "Update existing users", Type: ui.Checkbox, Checked: o.Overwrite,
			Help: "The file's values replace theirs. A new password signs the user out (--overwrite).",
		},
		ui.Field{
			Name: "plaintext", Label: "Accept passwords that are not hashed", Type: ui.Checkbox, Checked: o.PlaintextPasswords,
			Help: "Users must change them at the first login (--plaintext-passwords).",
		})
	return common, []ui.Field{
		{
			Name: "groupMappings", Label: "Rename groups", Type: ui.TextArea, Rows: 2, Code: true, Value: strings.Join(o.GroupMappings, "\n"),
			Help: "One FROM=TO on each line. A file from another system grants a group that has a role only if you list it here (--map-group).",
		},
		{Name: "sourceRealm", Label: "Keycloak realm", Value: o.SourceRealm, Help: "For an export of several realms (--source-realm)."},
	}
}

// column is a column or field of an import file. It holds how the importer reads the column, and the
// form control that changes this.
type column struct {
	Name   string
	Uses   []userfile.FieldUse
	Target string
}

// listColumns groups the uses of a file's fields by column. It includes the columns that the viewer has
// mapped even if no valid entry has them, so that the mapping can be undone.
func (o importOptions) listColumns(uses []userfile.FieldUse) (columns []column) {
	find := func(name string) int {
		i := slices.IndexFunc(columns, func(c column) bool { return strings.EqualFold(c.Name, name) })
		if i < 0 {
			i, columns = len(columns), append(columns, column{Name: name})
		}
		return i
	}
	for _, use := range uses {
		i := find(use.Field)
		columns[i].Uses = append(columns[i].Uses, use)
	}
	for _, name := range slices.Sorted(maps.Keys(o.Targets)) {
		i := find(name)
		columns[i].Name, columns[i].Target = name, o.Targets[name]
	}
	return columns
}

// Choices returns the names under which a column can be read.
func (column) Choices() []ui.Option {
	return []ui.Option{
		{Label: "As detected"},
		{Value: leaveOut, Label: "Leave out (--drop)"},
		{Value: "userName", Label: "User name"},
		{Value: "email", Label: "Email address"},
		{Value: "emailVerified", Label: "Email is verified"},
		{Value: "firstName", Label: "First name"},
		{Value: "lastName", Label: "Last name"},
		{Value: "fullName", Label: "Full name"},
		{Value: "phone", Label: "Phone number"},
		{Value: "groups", Label: "Groups"},
		{Value: "passwordHash", Label: "Password hash"},
		{Value: "password", Label: "Password"},
		{Value: "mustChangePassword", Label: "Must change password"},
		{Value: "enabled", Label: "Is enabled"},
		{Value: "disabled", Label: "Is disabled"},
		{Value: "expires", Label: "Expiry date"},
		{Value: "mfaEnabled", Label: "Has MFA"},
	}
}
