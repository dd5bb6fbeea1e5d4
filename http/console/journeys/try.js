// Each step of a test login is the response to a POST, which browsers do not repeat for Back, Forward or a reload. This
// script stores the step in its history entry, which makes the entry a GET, and replays the step when the entry is opened.
if ($('.trying')) {
  const field = $('.trying input[name=state]'), stored = history.state?.testLogin
  const isRevisited = performance.getEntriesByType('navigation')[0]?.type !== 'navigate'
  if (isRevisited && stored && stored !== field.value) {
    field.value = stored
    field.form.submit() // replaces the entry, because the page has not finished loading
  } else {
    history.replaceState({ testLogin: field.value }, '')
  }
}
