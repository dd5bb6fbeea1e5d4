// This script follows the links and sends the forms of a diagram's page without leaving the page, so that the diagram
// keeps its zoom and position. The server renders the whole page as it does without the script.
const replacedParts = ['.bench', '.traffic', '.panel', '#connect']
let pendingRequests = Promise.resolve(), pendingForms = 0, wasLastFormAccepted = true

// unappliedFields names the fields of the side panel that have been changed since its form was last sent.
const unappliedFields = new Set()
let hasRejectedInput = false
const hasUnsavedInput = () => unappliedFields.size > 0 || hasRejectedInput

// enqueue runs an asynchronous task after the earlier ones, so that responses are shown in order.
function enqueue (task) {
  $('.workspace').ariaBusy = 'true'
  const current = pendingRequests = pendingRequests.then(task).catch(reportError).then(() => {
    if (current === pendingRequests) $('.workspace').ariaBusy = null
  })
}

function showNotes (...notes) {
  for (const note of document.querySelectorAll('main > .note')) note.remove()
  $('main').prepend(...notes)
}

function showAlert (text) {
  showNotes(Object.assign(document.createElement('p'), { className: 'note bad', role: 'alert', textContent: text }))
}

// findAnchor returns the link of the node that should stay in place when next replaces the diagram. That is the selected
// node if it is in view, or else the node that is closest to the middle of the view.
function findAnchor (next) {
  const middle = centerOf(canvas), links = [...canvas.querySelectorAll('a[id^=node-]')].filter(({ id }) => next.getElementById(id))
  const offsetOf = (link) => [centerOf(link).clientX - middle.clientX, centerOf(link).clientY - middle.clientY].map(Math.abs)
  const isInView = (link) => offsetOf(link)[0] < canvas.clientWidth / 2 && offsetOf(link)[1] < canvas.clientHeight / 2
  return links.find((link) => link.id === findSelected(next)?.id && isInView(link)) ??
    links.sort((a, b) => Math.hypot(...offsetOf(a)) - Math.hypot(...offsetOf(b)))[0]
}

const findSelected = (svg) => svg.querySelector('.node.selected > a')

// updateDiagram calls update(current, next) to show a new drawing, and keeps the zoom and the view.
function updateDiagram (next, update) {
  const current = canvas.firstElementChild, zoom = currentZoom(current), anchor = findAnchor(next)
  const id = anchor?.id, before = anchor && centerOf(anchor)
  next.setAttribute('width', next.viewBox.baseVal.width * zoom)
  next.setAttribute('height', next.viewBox.baseVal.height * zoom)
  update(current, next)
  if (!anchor) return
  const after = centerOf(document.getElementById(id))
  canvas.scrollBy(after.clientX - before.clientX, after.clientY - before.clientY)
}

// replaceDiagram shows a new drawing, and scrolls to its selected node if the selection has changed.
function replaceDiagram (svg) {
  const previousID = findSelected(canvas)?.id, selected = findSelected(svg)
  updateDiagram(svg, (current, next) => current.replaceWith(next))
  if (selected?.id !== previousID) selected?.scrollIntoView({ block: 'nearest', inline: 'nearest' })
}

// carryOverInput copies the cursor, and what was typed during a request, to the new version of the side panel's form.
function carryOverInput (old, form) {
  for (const field of old.elements) {
    const next = form.elements[field.name]
    if (!next?.type || next.type !== field.type) continue
    if (unappliedFields.has(field.name)) Object.assign(next, { value: field.value, checked: field.checked })
    if (typeof field.selectionStart === 'number') next.setSelectionRange(field.selectionStart, field.selectionEnd)
  }
}

// showResponse updates the page from its new version. If the same form is still shown, the side panel keeps its scroll
// position, its open section and its unapplied input.
function showResponse (page, url) {
  const before = { form: $('#panel-form'), top: $('.panel').scrollTop, isOpen: $('.panel details')?.open }
  localizeTimes(page)
  showNotes(...page.querySelectorAll('main > .note'))
  for (const selector of replacedParts) {
    const part = page.querySelector(selector)
    if (part) $(selector)?.replaceWith(part)
  }
  replaceDiagram(page.querySelector('.canvas > svg'))
  if (before.form && before.form.action === $('#panel-form')?.action) {
    carryOverInput(before.form, $('#panel-form'))
    if (before.isOpen) $('.panel details')?.setAttribute('open', '')
    $('.panel').scrollTop = before.top
  } else unappliedFields.clear()
  hasRejectedInput = Boolean($('#panel-form[data-rejected]'))
  history.replaceState(null, '', url)
  dispatchEvent(new Event('diagramchange'))
}

// moveFocus focuses a field that was rejected, or else the first element that exists of the given ones. It
// also scrolls to the reason for a refusal that concerns no single field.
function moveFocus (...ids) {
  const candidates = [$('.panel [aria-invalid]'), $('#type-search'), ...ids.map((id) => id && document.getElementById(id)), $('.panel')]
  candidates.find((element) => element && !element.disabled).focus({ preventScroll: !candidates[0] })
  if (!candidates[0]) $('.panel [role=alert]')?.scrollIntoView({ block: 'nearest' })
}

// requestPage returns the response to a request and its document. Both are undefined if the server cannot be reached.
async function requestPage (url, options) {
  try {
    const response = await fetch(url, options)
    return { response, page: new DOMParser().parseFromString(await response.text(), 'text/html') }
  } catch { return {} }
}

// sendForm sends the fields of a form, and reports whether the server has accepted them. If the response is not a
// diagram, the page stays as it is, so that nothing that was typed is lost.
async function sendForm (action, fields) {
  const sentFields = [...unappliedFields]
  unappliedFields.clear()
  const { response, page } = await requestPage(action, { method: 'POST', body: new URLSearchParams(fields) })
  const isDiagram = Boolean(page?.querySelector('.workspace'))
  wasLastFormAccepted = isDiagram && response.ok
  if (isDiagram) {
    showResponse(page, response.url)
    return response.ok
  }
  for (const name of sentFields) unappliedFields.add(name)
  if (response?.status === 401) showAlert('Your session has expired, so your change was not applied. Sign in again in another tab, and then repeat it.')
  else showAlert(page?.querySelector('main .empty p')?.textContent ?? 'The server did not respond, so your change may not have been applied. Try again.')
  return false
}

// applyInput sends the side panel's form if it has been changed, and reports whether the viewer can move on. If the form
// still shows input that the server has rejected, the viewer decides.
async function applyInput () {
  while (unappliedFields.size > 0) {
    const form = $('#panel-form')
    if (await sendForm(form.action, new FormData(form))) continue
    moveFocus()
    return false
  }
  hasRejectedInput &&= !confirm('Your changes in the side panel were not applied. Discard them?')
  return !hasRejectedInput
}

// openInPlace shows another state of the page. If that fails, for example because the session has expired, the browser
// opens the URL.
function openInPlace (url, focusID) {
  enqueue(async () => {
    const [address] = url.split('#')
    let page
    do {
      if (!await applyInput()) return
      page = (await requestPage(address)).page
    } while (unappliedFields.size > 0) // the viewer has typed during the request
    if (!page?.querySelector('.workspace')) return location.assign(address)
    showResponse(page, address)
    moveFocus(focusID)
  })
}

// submitInPlace sends a form after the side panel's input. While another form is being sent, it queues an undo, a redo
// or a dragged connection, which runs only if the earlier form is accepted. It ignores any other form, as a double click.
function submitInPlace (form, submitter) {
  const isQueued = pendingForms > 0
  if (isQueued && !form.matches('[data-queue]')) return
  const fields = new FormData(form, submitter), focusID = document.activeElement?.id
  pendingForms++
  enqueue(async () => {
    try {
      if (isQueued && (!wasLastFormAccepted || (submitter && document.getElementById(submitter.id).disabled))) return
      if (isQueued || (form.id !== 'panel-form' && hasUnsavedInput())) {
        if (!await applyInput()) return
        fields.set('rev', $('#connect').elements.rev.value)
      }
      await sendForm(form.action, fields)
      moveFocus($('#panel-form')?.elements[[...unappliedFields].at(-1)]?.id, focusID)
    } finally { pendingForms-- }
  })
}

function followLink (event) {
  const link = event.target.closest('a[href]')
  if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return
  const url = link.getAttribute('href'), isByKeyboard = event.detail === 0
  if (link.matches('[data-deselect]')) openInPlace(url, $('.node.selected > a')?.id ?? 'add-node')
  else if (link.matches('a[id^=node-], [data-in-place]')) openInPlace(url, isByKeyboard ? null : link.id)
  else if (hasUnsavedInput() || pendingForms > 0) enqueue(async () => await applyInput() && location.assign(url))
  else return
  event.preventDefault()
}

// ignoreStrayClicks drops the second click of a double click if the first has replaced the side panel, because another
// control, such as Remove, may be under the pointer by then.
function ignoreStrayClicks () {
  let first = null
  addEventListener('click', (event) => {
    const control = event.target.closest('.panel :is(a, button)')
    if (event.detail <= 1) first = control
    if (event.detail <= 1 || !control || !first || first.textContent === control.textContent) return
    event.preventDefault()
    event.stopPropagation()
  }, { capture: true })
}

// Only the browser knows the origin under which the console was opened.
const showFullLoginURL = () => $('#login-url')?.replaceChildren($('#login-url').href)
showFullLoginURL()
addEventListener('diagramchange', showFullLoginURL)

if ($('.workspace .panel') && $('#node-search')) {
  ignoreStrayClicks()
  addEventListener('click', followLink)
  $('main').addEventListener('input', ({ target }) => { if (target.form?.id === 'panel-form') unappliedFields.add(target.name) })
  $('main').addEventListener('submit', (event) => {
    if (!event.target.matches('[data-in-place]')) return
    event.preventDefault()
    submitInPlace(event.target, event.submitter)
  })
  $('.workspace').addEventListener('keydown', ({ key }) => { if (key === 'Escape') $('[data-deselect]')?.click() })
  addEventListener('beforeunload', (event) => { if (hasUnsavedInput()) event.preventDefault() })
}
