// Node.js loads this file after the modules of --require and --import, which it resolves from the user's folder.
"use strict";

require("./preload.cjs").enterFolder?.();
