package page

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html/template"
	"sync"

	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// ourAccent is the colour of pages without a theme.
const ourAccent = "#17604f"

// look is what a realm's theme makes of its pages.
type look struct {
	settings *realm.Settings // whose theme it is
	Theme    realm.Theme
	Style    template.CSS
	policy   string

	mu     sync.Mutex
	spoken map[string]*language.Language // with the theme's texts
}

// maxLooks bounds the looks that are kept ready.
const maxLooks = 1000

// looks are those of all realms, made when a realm's settings have changed.
type looks struct {
	style string // of every page
	mu    sync.RWMutex
	made  map[*realm.Settings]*look
}

func (l *looks) of(settings *realm.Settings) *look {
	l.mu.RLock()
	made := l.made[settings]
	l.mu.RUnlock()
	if made != nil {
		return made
	}
	made = l.make(settings)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.made == nil || len(l.made) >= maxLooks {
		l.made = map[*realm.Settings]*look{}
	}
	l.made[settings] = made
	return made
}

func (l *looks) make(settings *realm.Settings) *look {
	made := &look{settings: settings, spoken: map[string]*language.Language{}}
	if settings != nil {
		made.Theme = settings.Theme
	}
	colour, err := realm.ParseColor(made.Theme.Accent)
	if err != nil { // none is set
		colour, _ = realm.ParseColor(ourAccent)
	}
	light, dark := colour.Accents()
	style := variables(light) + "@media(prefers-color-scheme:dark){" + variables(dark) + "}" + l.style + made.Theme.Style
	sum := sha256.Sum256([]byte(style))
	made.Style = template.CSS(style) //nolint:gosec // ours, and the administrator's, who may write it
	made.policy = policy("sha256-" + base64.StdEncoding.EncodeToString(sum[:]))
	return made
}

func variables(a realm.Accent) string {
	return fmt.Sprintf(":root{--accent:%s;--accent-over:%s;--on-accent:%s}", a.Color, a.Hover, a.Text)
}

// speak is a language with the theme's own texts.
func (k *look) speak(l *language.Language) *language.Language {
	texts := k.Theme.Texts[l.Tag]
	if len(texts) == 0 {
		return l
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.spoken[l.Tag] == nil {
		own, err := l.WithOverrides(texts)
		if err != nil { // they were judged when they were stored
			own = l
		}
		k.spoken[l.Tag] = own
	}
	return k.spoken[l.Tag]
}
