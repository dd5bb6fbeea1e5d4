package daemon

import (
	"fmt"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

func TestStrangersCannotUseUpLoginCodes(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.addWithEmail("ann", "ann@example.com")
	for i := range 20 {
		s.requireOK(s.fill(s.begin("Registration"), []string{"Eve", "Else", fmt.Sprintf("ann+%d@example.com", i)}))
	}
	s.requireOK(s.fill(s.begin("MailCode"), []string{"ann", firstPassword}))
	for !strings.Contains(receiveEmail(t, s.emails.emails), "To: <ann@example.com>") {
		t.Log("skipped an email of a registration")
	}
}
