package settings

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
	"sojourn/internal/realm/settings"
)

// newField returns the field of a setting in the form of its topic. It improves on the control that edits the
// stored value. The global settings take names as text, because they apply to the journeys and groups of all realms.
func (s scope) newField(r *ui.Request, setting setting) (field ui.Field, err error) {
	field = setting.control()
	field.Name = setting.Path
	field.Label = setting.Title
	field.Help = strings.TrimSpace(strings.NewReplacer("`true`", "on", "`false`", "off", "`", "").Replace(setting.Description) + " " + field.Help)
	switch {
	case setting.valueType() == boolType || slices.Equal(setting.Choices, []string{"OFF", "ON"}):
		field.Type = ui.Checkbox
		field.Checked = field.Value == "true" || field.Value == "ON"
	case setting.ChoiceTitles != nil:
		for i, title := range setting.ChoiceTitles {
			field.Options[i].Label = title
		}
		field.Help = ""
	case setting.Unit != 0:
		addTimeUnits(&field, setting.Unit)
	case setting.AllowedValues == settings.FirstURL:
		field.Type = ui.Text
		field.Help = strings.ReplaceAll(setting.Description, "`", "")
	case setting.AllowedValues == settings.JourneyName && !s.global:
		err = offerJourneys(r, &field, string(setting.Default) == `""`)
	case setting.AllowedValues == settings.GroupNames && !s.global:
		err = offerGroups(r, &field)
	}
	return field, err
}

// readField converts a submitted field of newField to the JSON type of the setting.
func (s setting) readField(r *ui.Request, field ui.Field) (json.RawMessage, error) {
	switch isChecked := r.Checked(field.Name); {
	case field.Type == ui.Quantity:
		return readDuration(r, field.Name, s.Unit)
	case field.Type != ui.Checkbox:
		return s.readValue(r, field.Name)
	case s.Choices == nil:
		return amjson.Marshal(isChecked)
	case isChecked:
		return amjson.Marshal("ON")
	}
	return amjson.Marshal("OFF")
}

type timeUnit struct {
	name   string
	length time.Duration
}

// timeUnits returns the units that are multiples of a setting's own unit, shortest first.
func timeUnits(own time.Duration) []timeUnit {
	return slices.DeleteFunc([]timeUnit{
		{name: "seconds", length: time.Second},
		{name: "minutes", length: time.Minute},
		{name: "hours", length: time.Hour},
		{name: "days", length: 24 * time.Hour},
	}, func(unit timeUnit) bool { return unit.length < own })
}

// addTimeUnits turns a field with a number of the unit own into a quantity, in the longest unit that is exact.
func addTimeUnits(field *ui.Field, own time.Duration) {
	n, _ := strconv.ParseInt(field.Value, 10, 64) // the API returns an integer
	field.Type = ui.Quantity
	for _, unit := range timeUnits(own) {
		field.Options = append(field.Options, ui.Option{Value: unit.name})
		if factor := int64(unit.length / own); factor == 1 || n > 0 && n%factor == 0 {
			field.Value = strconv.FormatInt(n/factor, 10)
			field.Values = []string{field.Value, unit.name}
		}
	}
}

// readDuration returns a submitted quantity as a number of the unit own. A negative number is a code, such as -1 for
// no expiry, and has no unit.
func readDuration(r *ui.Request, name string, own time.Duration) (json.RawMessage, error) {
	units := timeUnits(own)
	i := slices.IndexFunc(units, func(unit timeUnit) bool { return slices.Contains(r.Fields(name), unit.name) })
	n, err := strconv.ParseInt(r.Field(name), 10, 32)
	if err != nil || i < 0 {
		return nil, ui.Invalid(name, "Enter a whole number of at most nine digits, and select a unit")
	}
	if n > 0 {
		n *= int64(units[i].length / own)
	}
	return amjson.Marshal(n)
}

// listLoginJourneys returns the names of the selected realm's stored journeys with which a login can start. Of those that
// the sign-in methods provide, most of which sign nobody in, it includes only the current one.
func listLoginJourneys(r *ui.Request, current string) (names []string, err error) {
	index, err := r.Client.JourneyIndex(r.Context(), r.RealmPath(), client.JourneyIndexQuery{})
	for _, journey := range index.Journeys {
		if journey.Enabled && !journey.InnerOnly && (!journey.Provided || journey.Name == current) {
			names = append(names, journey.Name)
		}
	}
	return names, err
}

// offerJourneys turns a field into a choice of the realm's journeys.
func offerJourneys(r *ui.Request, field *ui.Field, isOptional bool) error {
	names, err := listLoginJourneys(r, field.Value)
	field.Type = ui.Select
	if isOptional {
		field.Options = []ui.Option{{Label: "Any journey"}}
	}
	if field.Value != "" && !slices.Contains(names, field.Value) {
		field.Options = append(field.Options, ui.Option{Value: field.Value, Label: field.Value + " (missing or disabled)"})
	}
	field.Options = append(field.Options, toOptions(names)...)
	return err
}

// maxGroupChoices limits the checkboxes of one field.
const maxGroupChoices = 30

// offerGroups turns a field into a checkbox for each group, unless the realm has too many or LDAP groups.
func offerGroups(r *ui.Request, field *ui.Field) error {
	existing, next, err := r.Client.GroupsPage(r.Context(), r.RealmPath(), "", "", maxGroupChoices)
	if next != "" || client.IsStatus(err, http.StatusConflict) {
		return nil
	}
	field.Type = ui.Checkboxes
	field.Values = ui.SplitLines(field.Value)
	field.Help = ""
	missing := slices.Clone(field.Values)
	for _, group := range existing {
		option := ui.Option{Value: group.Name, Label: group.Name}
		if i := slices.IndexFunc(missing, func(name string) bool { return strings.EqualFold(name, group.Name) }); i >= 0 {
			option.Value = missing[i]
			missing = slices.Delete(missing, i, i+1)
		}
		field.Options = append(field.Options, option)
	}
	for _, name := range missing {
		field.Options = append(field.Options, ui.Option{Value: name, Help: "This realm has no such group."})
	}
	if len(field.Options) == 0 {
		field.Help = "This realm has no groups yet. Add one under Groups."
	}
	return err
}
