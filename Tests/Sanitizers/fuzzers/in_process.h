// Replaces the driver's child for parsers, because libFuzzer only follows one process.
#pragma once

#include "ReeveDriver/text.h"
#include "ReeveDriver/unprivileged.h"

char *parse_unprivileged(unprivileged_parser *parse, const void *input, const char *) { return formatted("%s", parse(input)); }
