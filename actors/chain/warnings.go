package chain

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"sojourn/internal/amjson"
)

// Warnings returns what is unsafe about the chain or works differently than in PingAM, regardless of its modules.
func (c Chain) Warnings() (warnings []string) {
	if len(c.Entries) == 0 {
		warnings = append(warnings, "it has no modules, so every login fails")
	}
	for i, e := range c.Entries {
		for _, name := range slices.Sorted(maps.Keys(e.Options)) {
			if name != optionKeep && name != optionReuse && name != optionPattern {
				warnings = append(warnings, fmt.Sprintf("the option %.80q of module %s has no effect", name, e.Module))
			}
		}
		if i == len(c.Entries)-1 && e.Criterion == Sufficient && slices.ContainsFunc(c.Entries, func(other Entry) bool { return other.Criterion != Sufficient }) {
			warnings = append(warnings, fmt.Sprintf("its last module, %s, is %s, so a login can succeed although that module fails: make it %s to enforce it", e.Module, Sufficient, Required))
		}
	}
	for _, class := range c.PostProcessClasses {
		warnings = append(warnings, fmt.Sprintf("loginPostProcessClass %.200s does not run, because Sojourn runs no Java classes", class))
	}
	return warnings
}

// LevelWarnings returns a warning for each module whose level PingAM grants although a sufficient module has skipped
// it. modules has one element for each entry.
func (c Chain) LevelWarnings(modules []Module) (warnings []string) {
	var certain int64                // the highest level of the modules so far that must pass
	skipping := int64(math.MaxInt64) // the lowest level with which a login can skip the remaining modules
	for i, e := range c.Entries {
		level, _ := amjson.Int(modules[i].Settings[settingLevel], 0, math.MaxInt32) // a placeholder counts as 0
		switch e.Criterion {
		case Sufficient:
			skipping = min(skipping, max(certain, level))
		case Required, Requisite:
			certain = max(certain, level)
			if level > skipping {
				warnings = append(warnings, fmt.Sprintf("a login that skips module %s does not get its authentication level %d, which PingAM grants by default", e.Module, level))
			}
		case Optional:
		}
	}
	return warnings
}

// Warnings returns what the module lacks, or does differently than in PingAM.
func (m Module) Warnings() (warnings []string) {
	add := func(applies bool, text string) {
		if applies {
			warnings = append(warnings, text)
		}
	}
	add(m.Type == HOTP || m.Type == AuthenticatorOATH, "its callbacks and stages differ from PingAM's, so custom login pages must change")
	add(m.Type == AuthenticatorOATH, "users without an authenticator app must enroll one, and cannot skip that")
	add(m.Type == PersistentCookie, "cookies that PingAM has issued are not accepted, so their users must log in once")
	add(m.has("userBindDN") && !m.has("userBindPassword"), "it has no userBindPassword: set it, or the LDAP directory will refuse the search for users")
	add(strings.EqualFold(m.text("trustAllServerCertificates"), "true"), "trustAllServerCertificates has no effect: certificates are always verified")
	return warnings
}
