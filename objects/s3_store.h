// s3://: a Store's promises, made of S3's requests.
#pragma once

#include "objects/s3_client.h"

namespace quorate::objects {

std::unique_ptr<Store> make_s3_store(S3Client& client, Url url);

}  // namespace quorate::objects
