package session

import (
	"cmp"
	"strings"
)

// maxProductNameBytes is the longest product name that DescribeDevice accepts from a User-Agent
// that is not a known browser.
const maxProductNameBytes = 24

// DescribeDevice returns the browser and operating system in a User-Agent header in readable form,
// such as "Firefox, Linux". It returns "" if it finds neither.
func DescribeDevice(userAgent string) string {
	browser := firstMatch(userAgent, [][2]string{
		{"Edg", "Edge"},
		{"OPR/", "Opera"},
		{"SamsungBrowser", "Samsung Internet"},
		{"Firefox", "Firefox"},
		{"FxiOS", "Firefox"},
		{"CriOS", "Chrome"},
		{"Chrome", "Chrome"},
		{"Safari", "Safari"},
	})
	platform := firstMatch(userAgent, [][2]string{
		{"Android", "Android"}, {"iPhone", "iPhone"}, {"iPad", "iPad"}, {"Windows", "Windows"}, {"CrOS", "ChromeOS"}, {"Macintosh", "Mac"}, {"Linux", "Linux"},
	})
	if browser == "" { // not a known browser: use the product name, such as "curl" in "curl/8.5.0"
		browser, _, _ = strings.Cut(userAgent, "/")
		if len(browser) > maxProductNameBytes || strings.Trim(browser, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_. ") != "" {
			browser = ""
		}
	}
	if browser == "" || platform == "" {
		return cmp.Or(browser, platform)
	}
	return browser + ", " + platform
}

// firstMatch takes {substring, name} pairs and returns the name of the first pair whose substring
// occurs in s, or "" if none does.
func firstMatch(s string, patterns [][2]string) string {
	for _, pattern := range patterns {
		if strings.Contains(s, pattern[0]) {
			return pattern[1]
		}
	}
	return ""
}
