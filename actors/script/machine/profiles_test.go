package machine_test

import (
	"fmt"
	"strings"
	"testing"

	"sojourn/actors/script"
)

func profileOf(t *testing.T, s script.Definition) string {
	t.Helper()
	s.Name, s.Context = "S", script.ProfileContext
	p, err := script.NewProgram(s, nil)
	if err != nil {
		return err.Error()
	}
	w := sampleInput()
	w.Profile = &script.Profile{
		Provider: "office", Raw: map[string]any{"sub": "1", "name": map[string]any{"last": "Lee"}}, Normalized: map[string]any{"username": "ann", "email": "a@example.com"},
	}
	r, err := generousLimits().Run(t.Context(), p, &w, newFakeHost())
	if err != nil {
		return fmt.Sprint(err)
	}
	return string(r.Config)
}

func TestProfileMappingScripts(t *testing.T) {
	stock, _ := script.Builtin(script.DefaultAccountScriptID)
	const imports = "import static org.forgerock.json.JsonValue.field\nimport org.forgerock.json.JsonValue\n"
	for name, tt := range map[string]struct {
		script.Definition

		want string
	}{
		"what is built in": {stock, `{"userName":"ann","mail":"a@example.com"}`},
		"an older one": {script.Definition{Text: `var made = org.forgerock.json.JsonValue.json(org.forgerock.json.JsonValue.object());
			made.put("id", rawProfile.get("sub")); made.put("at", selectedIdp); made`}, `{"id":"1","at":"office"}`},
		"a newer one": {script.Definition{Evaluator: "2.0", Text: `({sn: rawProfile.get("name").get("last")})`}, `{"sn":"Lee"}`},
		"Groovy": {script.Definition{Language: "GROOVY", Text: imports + `
			JsonValue user = json(object(
				field("sn", rawProfile.name.last), // "in" a comment
				field("mail", normalizedProfile.email)))
			if (normalizedProfile.phone.isNotNull()) user.put("telephoneNumber", normalizedProfile.phone)
			return user`}, `{"sn":"Lee","mail":"a@example.com"}`},
		"Groovy that JavaScript would read otherwise": {script.Definition{Language: "GROOVY", Text: `return json(object(field("a", "${rawProfile.sub}")))`}, "rewrite the script in JavaScript"},
		"Groovy that it cannot read":                  {script.Definition{Language: "GROOVY", Text: imports + `rawProfile.each { it }`}, "line 3"},
	} {
		if got := profileOf(t, tt.Definition); !strings.Contains(got, tt.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}
