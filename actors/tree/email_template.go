package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// addEmailTemplates adds the templates in an export's "emailTemplates" object to the journey,
// unchanged. ValidateImport checks their content later.
func (j *Journey) addEmailTemplates(raw json.RawMessage) error {
	fields, err := amjson.Object(raw)
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if _, err = amjson.Object(fields[name]); err == nil && len(fields[name]) > realm.MaxDocumentBytes {
			err = fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", amjson.Pointer(name), err)
		}
		j.EmailTemplates[strings.TrimPrefix(name, amexport.EmailTemplatePrefix)] = fields[name]
	}
	return nil
}

// encodeEmailTemplates returns the journey's email templates by name, in the export format of
// frodo, a command-line tool for PingAM.
func (j Journey) encodeEmailTemplates() (map[string]json.RawMessage, error) {
	out := make(map[string]json.RawMessage, len(j.EmailTemplates))
	for name, raw := range j.EmailTemplates {
		fields, err := amjson.Object(raw)
		if err != nil {
			return nil, fmt.Errorf("email template %s: %w", name, err)
		}
		delete(fields, "_rev")
		delete(fields, "_type")
		if fields["_id"], err = json.Marshal(amexport.EmailTemplatePrefix + name); err != nil {
			return nil, err
		}
		if out[name], err = amjson.Marshal(fields); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// EmailTemplateNames returns the sorted names of the email templates that the journey's nodes refer
// to.
func (j Journey) EmailTemplateNames() []string {
	var names []string
	for _, c := range j.Nodes {
		var name string
		if json.Unmarshal(c.Attributes["emailTemplateName"], &name) == nil && name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
