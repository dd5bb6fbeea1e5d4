
// The counts refresh themselves. Only the parts of the page that show counts are patched, so the view, the focus
// and the forms stay as they are.
let isPointerDown = false
addEventListener('pointerdown', () => { isPointerDown = true }, { capture: true })
for (const kind of ['pointerup', 'pointercancel', 'blur']) addEventListener(kind, () => { isPointerDown = false })

// identifyPage returns a text that changes when another node is selected, and with each edit of a draft.
const identifyPage = (page) => `${location.href} ${page.querySelector('input[name=rev]')?.value}`
const mayPatchCounts = () => !document.hidden && !isPointerDown && !$('.workspace')?.ariaBusy && !document.activeElement?.matches('input, textarea, select')

// refreshCounts fetches the page again. It discards the response if the viewer has moved on in the meantime.
async function refreshCounts () {
  const requested = identifyPage(document), headers = { 'X-Refresh': userActive ? 'used' : 'idle' }
  userActive = false
  const { page } = await requestPage(location.href, { headers, redirect: 'manual', signal: AbortSignal.timeout(2 * refreshInterval) })
  if (identifyPage(document) !== requested || !mayPatchCounts()) return
  if (!page?.querySelector('.traffic') || identifyPage(page) !== requested) { // signed out, an outage, or another administrator's edit
    $('#counts-outdated').hidden = false
    return
  }
  localizeTimes(page)
  if (canvas) updateDiagram(page.querySelector('.canvas > svg'), patchDOM)
  for (const selector of ['.traffic', '.legend', '#losses', '.outline table']) {
    if ($(selector) && page.querySelector(selector)) patchDOM($(selector), page.querySelector(selector))
  }
}

if ($('.traffic')) {
  setTimeout(async function repeat () {
    try {
      if (mayPatchCounts()) await refreshCounts()
    } finally {
      setTimeout(repeat, refreshInterval)
    }
  }, refreshInterval)
}
