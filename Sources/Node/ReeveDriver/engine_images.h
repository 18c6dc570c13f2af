// The images of an engine.
#pragma once

#include <jansson.h>

/// Pulls an image as the pull policy says, and prints its digest and its size.
///
/// The word `new` follows if the node didn't have it, and `pulled` if it may have been pulled for another user.
int engine_fetch(const char *image);

/// Removes an image by its name. A digest stands for a version that a later pull has replaced.
int engine_remove_image(const char *image);

/// The engine's description of the image that a task runs in: the one that `fetch` reported, even if its tag has moved.
json_t *engine_image_to_run(const char *image);
