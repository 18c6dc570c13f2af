// Values in the JSON files of an OCI image, and in a SIF file. Each result is empty if the file or the value is missing.
#pragma once

/// The digest of the first manifest in an index.
const char *metadata_manifest_digest(const char *index_path);

/// The digest of the configuration in a manifest.
const char *metadata_configuration_digest(const char *manifest_path);

/// The working directory in a configuration.
const char *metadata_directory(const char *configuration_path);

/// The working directory in a SIF file. Only a file that was built from a registry has one.
const char *metadata_directory_of_sif(const char *path);
