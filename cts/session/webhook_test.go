package session

import (
	"slices"
	"testing"
)

func TestWebhooks(t *testing.T) {
	var all string
	for _, name := range []string{"one", "two words", "", "a|b", "one", "öne"} {
		all = AddWebhook(all, name)
	}
	if all != "one|two words|öne|" {
		t.Errorf("the property value is %q, want each valid name once", all)
	}
	s := Session{Properties: map[string]string{PropertyWebhooks: all}}
	if got := s.Webhooks(); !slices.Equal(got, []string{"one", "two words", "öne"}) {
		t.Errorf("the webhooks are %q", got)
	}
	if got := (Session{}).Webhooks(); len(got) > 0 {
		t.Errorf("a session without webhooks returned %q", got)
	}
	if !IsProtectedProperty(PropertyWebhooks) {
		t.Error("a client may set the webhooks of its session")
	}
}
