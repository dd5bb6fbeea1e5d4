// Loads the CAPTCHA provider's script, and holds the form back until that script has issued a token.
// Only pages with a CAPTCHA include this file.
(() => {
  'use strict';
  const field = document.querySelector('[data-captcha]');
  const { captcha: src, invisible: siteKey, unsolved, blocked } = field.dataset;
  const message = field.parentElement.querySelector('[role=alert]');
  const show = (text) => { message.hidden = !text; message.textContent = text; };
  window.setCaptchaToken = (token = '') => { field.value = token; show(''); }; // the widget passes no token when it expires
  document.querySelectorAll('[data-sitekey]').forEach((widget) => Object.assign(widget.dataset, {
    theme: matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light',
    size: widget.offsetWidth < 300 ? 'compact' : 'normal',
  }));
  const loaded = new Promise((onload, onerror) => { document.head.append(Object.assign(document.createElement('script'), { src, onload, onerror })); });
  loaded.catch(() => show(blocked));
  let pending = false;
  field.form.addEventListener('submit', async (event) => {
    if (field.value || event.submitter?.formNoValidate || !siteKey && !unsolved) return;
    event.preventDefault();
    event.stopPropagation(); // the form is not busy yet
    if (pending) return;
    pending = true;
    try {
      await loaded;
      if (!siteKey) { show(unsolved); return; }
      await new Promise((resolve) => { window.grecaptcha.ready(resolve); });
      field.value = await window.grecaptcha.execute(siteKey, { action: 'submit' }); // only now, because a token expires after two minutes
      if (!field.value) { show(blocked); return; }
      setTimeout(() => field.form.requestSubmit(event.submitter)); // a form ignores a submission during its submit event
    } catch { show(blocked); } finally { pending = false; }
  });
})();
