package page

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"html/template"
	"sync"

	"sojourn/internal/cache"
	"sojourn/internal/language"
	"sojourn/internal/realm"
)

// compiledTheme is a realm's theme prepared for rendering: its stylesheet, Content-Security-Policy
// and customized messages.
type compiledTheme struct {
	settings *realm.Settings // the realm settings from which the theme was compiled
	Theme    realm.Theme
	Style    template.CSS
	csp      string

	mu           sync.Mutex
	translations map[string]*language.Language // by language tag, with the theme's custom messages applied
}

// maxCachedThemes limits the size of the themeCache.
const maxCachedThemes = 1000

// themeCache caches the compiled themes of all realms. It is keyed by the settings pointer, so a
// theme is recompiled when a realm's settings change.
type themeCache struct {
	baseCSS string // the built-in stylesheet that all themes share
	mu      sync.RWMutex
	themes  cache.Map[*realm.Settings, *compiledTheme]
}

// get returns the compiled theme for a realm's settings, and compiles it on a cache miss. settings
// may be nil.
func (c *themeCache) get(settings *realm.Settings) *compiledTheme {
	c.mu.RLock()
	theme := c.themes[settings]
	c.mu.RUnlock()
	if theme != nil {
		return theme
	}
	theme = c.compile(settings)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.themes.Put(settings, theme, maxCachedThemes)
	return theme
}

// compile builds the stylesheet for a realm's theme, and a Content-Security-Policy that allows the
// stylesheet by its hash.
func (c *themeCache) compile(settings *realm.Settings) *compiledTheme {
	theme := &compiledTheme{settings: settings, translations: map[string]*language.Language{}}
	if settings != nil {
		theme.Theme = settings.Theme
	}
	light, dark := theme.Theme.AccentColor().Accents()
	style := accentCSS(light) + "@media(prefers-color-scheme:dark){" + accentCSS(dark) + "}" + c.baseCSS + theme.Theme.Style
	sum := sha256.Sum256([]byte(style))
	theme.Style = template.CSS(style) //nolint:gosec // built-in CSS plus custom CSS from the realm's administrator, who is trusted to write it
	theme.csp = contentSecurityPolicy("sha256-" + base64.StdEncoding.EncodeToString(sum[:]))
	return theme
}

func accentCSS(accent realm.Accent) string {
	return fmt.Sprintf(":root{--accent:%s;--accent-over:%s;--on-accent:%s}", accent.Color, accent.Hover, accent.Text)
}

// withCustomMessages returns lang with the theme's custom messages applied. The result is cached
// for each language.
func (t *compiledTheme) withCustomMessages(lang *language.Language) *language.Language {
	overrides := t.Theme.Texts[lang.Tag]
	if len(overrides) == 0 {
		return lang
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.translations[lang.Tag] == nil {
		custom, err := lang.WithOverrides(overrides)
		if err != nil { // not expected: custom messages are validated when the theme is stored
			custom = lang
		}
		t.translations[lang.Tag] = custom
	}
	return t.translations[lang.Tag]
}
