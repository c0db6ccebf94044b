// Answers a reload of the demo's page after the demo has exited, from the copy that the page has stored.
// It removes itself when a different program answers at this port, or when that copy is a day old.
"use strict";
const DAY_MS = 86400000;

async function forget() {
  await caches.delete("demo");
  await registration.unregister();
}
async function answer(request) {
  const fresh = await fetch(request).catch(() => undefined);
  if (fresh?.headers.get("Server") === "stagger-demo") return fresh;
  const copy = fresh ? undefined : await caches.match("/");
  if (copy && Date.now() - Date.parse(copy.headers.get("Date")) < DAY_MS) return copy;
  await forget();
  return fresh ?? Response.error();
}
addEventListener("fetch", event => {
  if (event.request.mode === "navigate") event.respondWith(answer(event.request));
});
