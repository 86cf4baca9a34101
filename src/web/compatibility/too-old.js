// Replaces the page by a notice if the browser is too old for it. Such a browser may not even parse
// the page's own script, so this one is separate, runs first, and uses only the syntax of 2009.
(function () {
	// Test for the required feature that each browser added last: Firefox, Safari and Chrome, in that order.
	var isNewEnough =
		"toSorted" in Array.prototype && "DecompressionStream" in window && CSS.supports("color", "oklch(0 0 0)");
	if (isNewEnough) return;

	var notice = document.createElement("main");
	notice.setAttribute("role", "alert");
	notice.textContent = "This browser is too old for this page. It needs OLDEST_BROWSERS, or a later version.";
	document.body.replaceChild(notice, document.getElementById("app"));
})();
