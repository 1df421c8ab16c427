#pragma once

// SwiftPM wants a header in every C target. This one declares nothing: see start.c.
