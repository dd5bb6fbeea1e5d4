package mail

import (
	"strconv"
	"strings"
	"time"
)

// unitForms holds a unit of time in the plural forms that Arabic needs: for 1, for 2, for 3 to 10,
// and for more. "#" stands for the number. An empty form falls back to the last one.
type unitForms [4]string

// lifetimeWords holds the words of one language for how long a link is valid.
type lifetimeWords struct {
	sentence             string
	minutes, hours, days unitForms
}

// lookupLifetimeWords returns the words for a language tag, or the English ones.
func lookupLifetimeWords(tag string) lifetimeWords {
	plural := func(one, many string) unitForms { return unitForms{"# " + one, "", "", "# " + many} }
	switch baseLanguage(tag) {
	case "de":
		return lifetimeWords{"Der Link ist # gültig.", plural("Minute", "Minuten"), plural("Stunde", "Stunden"), plural("Tag", "Tage")}
	case "fr":
		return lifetimeWords{"Le lien est valable #.", plural("minute", "minutes"), plural("heure", "heures"), plural("jour", "jours")}
	case "es":
		return lifetimeWords{"El enlace es válido durante #.", plural("minuto", "minutos"), plural("hora", "horas"), plural("día", "días")}
	case "ar":
		return lifetimeWords{
			"الرابط صالح لمدة #.",
			unitForms{"دقيقة واحدة", "دقيقتين", "# دقائق", "# دقيقة"},
			unitForms{"ساعة واحدة", "ساعتين", "# ساعات", "# ساعة"},
			unitForms{"يوم واحد", "يومين", "# أيام", "# يومًا"},
		}
	}
	return lifetimeWords{"The link is valid for #.", plural("minute", "minutes"), plural("hour", "hours"), plural("day", "days")}
}

// format returns d as a count of one unit, such as "30 minutes". It rounds down, so that an email
// never promises too much, but not below one minute.
func (w lifetimeWords) format(d time.Duration) string {
	const day = 24 * time.Hour
	d = max(d.Truncate(time.Minute), time.Minute)
	count, forms := int(d/time.Minute), w.minutes
	switch {
	case d%day == 0 || d > 3*day:
		count, forms = int(d/day), w.days
	case d%time.Hour == 0 || d > 3*time.Hour:
		count, forms = int(d/time.Hour), w.hours
	}
	form := forms[3]
	if index := min(count-1, 2); count <= 10 && forms[index] != "" {
		form = forms[index]
	}
	return strings.Replace(form, "#", strconv.Itoa(count), 1)
}
